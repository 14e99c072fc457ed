---
breaking_changes:
  - A repeated upgrade fails with ``node-relapsed`` if a node has crashed since its upgrade and can still be rolled back. Once
    no other node was left to upgrade, this was a warning.
  - A rollback does not undo a node's upgrade if a later one was refused or has postponed the node, unless ``fleet_rollback_version``
    or ``fleet_rollback_run`` is set.
  - A repeated rollback, and ``cleanup``, fail with ``clients-rejected`` while the server keeps rejecting a client.
  - A rollback with ``influxdb_rollback_data=snapshot`` is refused if an earlier rollback has kept the data.
  - restore - a backup whose restore was undone, or followed by another restore, is restored again only with ``restore-repeated:TIME``.
bugfixes:
  - cleanup - refuses a container whose server hangs.
  - cleanup, status - sizes no longer include the holes of sparse files.
