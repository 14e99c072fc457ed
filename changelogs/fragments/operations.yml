---
minor_changes:
  - influxdb_rehearsal, influxdb_trial, node_copies - are public modules.
bugfixes:
  - influxdb_data_check, influxdb_data_verify - fail for a directory that is not the server's or the upgrade's, and no longer find nothing in it.
  - node_copies - fails if ``dest`` has a backup of other paths.
removed_features:
  - The modules whose summary began with ``(internal)``, except the three that are now public, ``fleet_step`` and ``fleet_calls*``.
    Use the playbooks, with ``fleet_plan_only`` in place of ``fleet_plan``.
    In place of ``influxdb_fingerprint``, ``influxdb_compare`` compares two servers. In place of ``cloudant_copies_info``, the role ``cloudant_db``
    or the module ``cloudant_sync`` waits for the replicas. Remove the names of these modules from ``module_defaults``.
  - node_copies - the option ``attempt``, which deleted the parent directory of ``dest``. Give each backup its own ``dest``.
