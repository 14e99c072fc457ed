---
breaking_changes:
  - couchdb - accepting ``full-backup`` no longer turns off the default backup before an upgrade across 2.3 or 3.0. Accept ``full-backup-none`` for that.
  - couchdb - an upgrade stops for ``for each`` loops that the new JavaScript engine rejects (``javascript-unsupported``), for edited defaults whose replacement
    is unknown (``default-changed``), and for ``settings-lost`` and ``settings-misplaced``.
  - cloudant_db, cloudant_lb - an installer without a checksum is the blocker ``package-unproved``.
  - couchdb_to_new_cluster - stops for ``tokens-rejected``, ``settings-missing`` and ``replications-twice``.
  - restore - the rebuild of a CouchDB member also builds its views without ``autoupdate``, and fails if a view stays unbuilt (``views-unbuilt``).
  - couchdb_replication - ``state=restarted`` fails unless ``force`` is set, if a job has no document or its documents were rejected.
bugfixes:
  - haproxy - preflight refuses edited ports and servers that HAProxy has not loaded (``config-unloaded``). They failed both the upgrade and its rollback.
  - haproxy_server - sets ``drain`` or ``maint`` again if a reload undoes it during the wait.
  - couchdb - the console names the login lockout of 3.4, and the report no longer says that the package has replaced ``00-dbfleet-rollback.ini``.
