---
deprecated_features:
  - Filters - the functions ``chain`` and ``members`` of ``cloudant_db``, ``package_of`` and ``unproved`` of ``fleet``, ``copies_id`` of ``influxdb``,
    ``behind`` and ``turn`` of ``influxdb_legacy``, ``data_nodes``, ``differences`` and ``speaks_https`` of ``influxdb_rebalance``, and
    ``compared_with`` of ``influxdb_to_enterprise`` are deprecated.
  - fleet role - use the entry point ``packages`` or ``installer`` instead of ``package``, and the module ``node_copies`` instead of ``copies``.
  - influxdb_config - use ``influxdb_rehearsal`` instead of the option ``validate_with`` and the result ``candidate``.
  - influxdb_data_check, influxdb_fingerprint, influxdb_legacy_fingerprint - use the result ``not_compared`` instead of ``skipped``, which made Ansible
    treat the task as skipped. It is omitted on ansible-core 2.21 and in tasks with ``failed_when`` or ``changed_when``.
