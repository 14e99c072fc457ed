---
security_fixes:
  - cloudant_db role - removing the marked format settings deleted settings that were made through CouchDB's API, or turned them into server
    administrators. Ini files are now edited by key, and preflight names the entries on affected nodes (``administrator-stray``,
    ``settings-lost``, ``settings-misplaced``), also on those that need no upgrade.
bugfixes:
  - cloudant_db role - users and administrators who got a password under CouchDB 3.4 or 3.5 can log in after a rollback to 3.3. The former formats
    are kept in ``default.d/00-dbfleet-rollback.ini``, also through a further upgrade.
  - cloudant_db role - preflight refuses configurations on which Apache's package scripts fail, such as two ``bind_address`` lines.
  - cloudant_db role - a rollback keeps the settings, administrators and passwords of today, and names the settings and users that the old version
    cannot take. Package scripts no longer change ``vm.args`` or bind epmd to loopback.
  - cloudant_db role - an interrupted change of a single node resumes.
minor_changes:
  - cloudant_db role - settings, listeners, anonymous access, administrators, logins and replications are compared in both directions, and
    ``defaults-differ`` comes from the versions' own ``default.ini``.
