---
breaking_changes:
  - An edited start script of the package stops an upgrade or a rollback with the blocker ``service-script-replaced``.
  - A container that its engine reports as unhealthy stops a new upgrade with the blocker ``container-unhealthy``.
  - The finding ``package-displaces`` is a blocker if the removed package has programs that the new one lacks.
  - The finding ``container-dependents`` is a blocker if the container's IP address will change, and a neighbor has it in its settings.
  - A saved plan also approves the task files, variable files, scripts and roles that its hooks name. If a hook has any, save the plan again.
  - backup, cleanup, fleet - need ``--limit`` or ``fleet_hosts`` if the inventory lists ``localhost`` outside the database groups.
  - API modules - a task on the controller that queries an inventory host runs without ``become``. It fails if it has both ``become`` and ``async``.
security_fixes:
  - API modules - without TLS, tasks with ``become`` or ``async`` reach an inventory host through SSH too, as do ``influxdb_legacy_info``,
    ``influxdb_shard_space`` and ``influxdb_shard_space_info`` on the controller. They sent the password in plain text.
bugfixes:
  - An upgrade keeps a logrotate file that is in use if the new package has none.
  - status - reports ``config-unprotected``.
