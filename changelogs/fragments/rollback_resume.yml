---
bugfixes:
  - cloudant_db, influxdb_enterprise - ``rollback`` refused a node with an interrupted change (``swap-unfinished``) unless ``fleet_target_version``
    named that change's target.
  - influxdb_to_enterprise - the rollback of a join left a server that refused every request, if authentication had been enabled since and the server
    had users but no administrator. It now stops with ``admin-missing``.
  - influxdb role - a rollback from 1.12 stops before the restart if the old version cannot plan a continuous query (``jobs-stopped``), or ignores the
    write limits of a retention policy (``service-changed``).
security_fixes:
  - influxdb role - a rollback that restores the snapshot, or the metadata of 0.10 or 0.11, silently restored revoked privileges, and could leave a
    server with authentication but no administrator. Its plan now stops (``access-administrators``, ``access-privileges``, ``admin-missing``,
    ``logins-lost``).
