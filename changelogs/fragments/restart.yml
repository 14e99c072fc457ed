---
minor_changes:
  - The role ``backup`` works with ``include_role`` in your own play.
  - The option ``nodes`` of the CouchDB modules accepts ``HOST`` and ``HOST:PORT``, as ``observers`` does.
bugfixes:
  - A build of the installed version for another distribution, such as ``3.5.2~bookworm`` after ``3.5.2~bullseye``, is now installed as an upgrade.
