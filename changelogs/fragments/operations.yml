---
minor_changes:
  - influxdb_rehearsal, influxdb_trial, node_copies - are public modules.
removed_features:
  - All other modules whose summary began with ``(internal)``, except ``fleet_step`` and ``fleet_calls*``. Use the playbooks.
    In place of ``influxdb_fingerprint``, ``influxdb_compare`` compares two servers. In place of ``cloudant_copies_info``, the role ``cloudant_db``
    or the module ``cloudant_sync`` waits for the replicas. Remove the names of these modules from ``module_defaults``.
  - node_copies - the option ``attempt``, which deleted the parent directory of ``dest``. Give each backup its own ``dest``.
