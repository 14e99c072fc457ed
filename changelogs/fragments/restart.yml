---
major_changes:
  - The playbook ``restart`` restarts the servers that need it, with the checks of an upgrade. It supports all products but InfluxDB 0.7 and 0.8.
    The hook ``fleet_hook_while_stopped`` can update and reboot each host.
minor_changes:
  - The role ``backup`` works with ``include_role`` in your own play.
  - The option ``nodes`` of the CouchDB modules accepts ``HOST`` and ``HOST:PORT``, as ``observers`` does.
bugfixes:
  - A build of the installed version for a later release of the distribution, such as ``3.5.2~bookworm`` after ``3.5.2~bullseye``,
    is now installed as an upgrade.
  - A failed command in a hook shows its exit code and the last line of its error output.
  - The playbook ``status`` no longer lists your own systemd drop-ins whose names begin with ``dbfleet-``.
  - The next steps in the report's files now point to what was not checked or not backfilled, as the console does.
  - influxdb_enterprise - a run that resumes within a minute of a data node's stop is no longer refused with ``shard-copy-lost``.
