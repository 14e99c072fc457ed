---
minor_changes:
  - All playbooks - support ``--limit`` and any configured strategy. Cluster members outside the run are checked before each node starts.
  - fleet role - add hooks (``fleet_hook_before_node``, ``fleet_hook_after_node``, ``fleet_hook_on_failure``, ``fleet_hook_always``),
    ``fleet_soak_time`` and ``fleet_deadline``.
  - fleet role - split a fleet over several jobs with ``fleet_slice``.
    Plans and reports are published as job artifacts, and the ``report`` playbook merges them.
bugfixes:
  - influxdb, influxdb_enterprise and cloudant_to_new_cluster roles - for a host without ``ansible_host``, query that host instead of the controller.
  - fleet role - a killed run no longer leaves the report of an earlier run in place.
  - influxdb_data_check, influxdb_fingerprint, influxdb_legacy_fingerprint - the result ``skipped`` made Ansible ignore ``failed_when``,
    and broke InfluxDB upgrades on ansible-core 2.21.
deprecated_features:
  - influxdb_data_check, influxdb_fingerprint, influxdb_legacy_fingerprint - use the result ``not_compared`` instead of ``skipped``,
    which is left out on ansible-core 2.21 and in tasks with ``failed_when`` or ``changed_when``.
