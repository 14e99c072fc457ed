---
bugfixes:
  - >-
    A package from a repository gets the same preflight checks as a file. CouchDB lost edits of ``default.ini`` with only a warning,
    InfluxDB 0.7, 0.8 and Enterprise skipped the checks of the installation, and a join refused a repository.
  - When apt, dnf, yum or zypper cannot list or download a package, the finding quotes its error. One that stalls is stopped after five minutes.
  - A rollback package is rebuilt although a mount hides a packaged file in the data or log directory, such as ``.gitkeep``.
  - With the coreutils of Ubuntu 26.04, a file that the service reads through a supplementary group no longer counts as unreadable.
  - The error for a node whose Python is too old names an ansible-core that supports it.
  - A conversion from InfluxDB 1.13 writes sizes in bytes, because 2.x reads ``2g`` as a decimal unit or ignores it.
  - A rollback of InfluxDB 1.x and a join rewrite a size or duration as a number if the next version cannot read its unit.
