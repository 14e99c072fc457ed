---
minor_changes:
  - influxdb, influxdb_enterprise, cloudant_db - if the old version does not start in a requested rollback, the node returns to the version that served
    (``roll_forward`` of ``node_swap``).
bugfixes:
  - cloudant_db role - preflight names ports whose settings wait for a restart, TLS files that the server can no longer read, deleted values that
    3.4 takes from an earlier file again, and ``simple+pbkdf2`` passwords in a rollback from 3.5 to 3.4.
  - A TLS port whose handshake fails after a change fails the service comparison.
  - The finding ``restart-differs`` missed a systemd drop-in in a new directory.
  - influxdb role - a bind address that the host has lost, or a Unix socket in a missing directory, is found before the stop (``restart-fails``).
  - influxdb role - the service prediction includes edits of the unit and its environment files that wait for a restart.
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
