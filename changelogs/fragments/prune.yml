---
removed_features:
  - All nine filters. Use the playbooks and modules.
  - fleet - the entry points ``wish``, ``ask``, ``package``, ``copies`` and ``together``. Use ``settings`` for ``wish``, ``validate``
    for ``ask``, ``packages`` or ``installer`` for ``package``, and the module ``node_copies`` for ``copies``. ``together`` has no replacement.
  - The facts ``fleet_wish``, ``fleet_kept``, ``fleet_standing``, ``fleet_asked_hosts``, ``influxdb_offer`` and ``influxdb_unproved``.
    Use ``fleet_request``, ``fleet_recovery``, ``fleet_safe_state``, ``fleet_selected_hosts``, ``influxdb_candidate`` and ``influxdb_unverified``.
  - The fact ``fleet_batch_sizes``, for a play with ``serial``. Import one of the playbooks.
  - influxdb_config - the option ``validate_with`` and the result ``candidate``. Use the module ``influxdb_rehearsal``.
  - influxdb_data_check - the result ``skipped``. Use ``not_compared``.
  - The documentation fragment ``influxdb_folders``. Use ``influxdb_directories``.
  - The finding ids ``config-ifql``, ``config-set-twice``, ``password-in-names``, ``password-in-numbers`` and ``ssl-only``, which were
    no longer reported. Remove them from ``fleet_accept``, where they now cause the warning ``accept-unknown``.
