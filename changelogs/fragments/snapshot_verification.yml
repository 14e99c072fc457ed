---
minor_changes:
  - influxdb, influxdb_enterprise roles - verify every value against a snapshot taken at the stop, and verify that the server serves it.
    The snapshot holds disk space until the ``cleanup`` playbook removes it; ``influxdb_verify_method=query`` takes none.
  - influxdb, influxdb_enterprise roles - check the data files before any change, and refuse a damaged node with ``data-damaged``.
  - rollback playbook - ``influxdb_rollback_data=snapshot`` restores the data from before the upgrade and moves newer data aside.
  - node_swap - add the ``snapshot`` option.
bugfixes:
  - influxdb role - lost shards and changed values no longer pass verification.
  - influxdb role - deletes, grants and query limits no longer fail a healthy server.
  - rollback playbook - no longer depends on the new version answering queries.
  - recover playbook - verifies an upgrade that finished after its controller was killed.
