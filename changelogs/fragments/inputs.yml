---
minor_changes:
  - The playbook ``status`` reports each node's version, health, unfinished changes, rollback, disk usage and upgrade route.
  - Example playbooks take multi-hop upgrades in one command and resume them.
  - The variables ``fleet_package`` and ``fleet_rollback_package`` accept a plain path or URL, and checksums as in ``get_url``.
  - The target version defaults to the package's version.
  - Debian packages may be compressed with zstd or bzip2. Preflight checks that the node's dpkg can read them.
  - A misspelled variable gets a warning with the nearest name.
  - A minor version newer than the collection is the acceptable blocker ``version-untested``.
  - Packages, configuration files, plans and reports have documented size limits.
bugfixes:
  - Lists, numbers and booleans work when passed as ``-e name=value``.
