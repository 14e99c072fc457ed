---
influxdb_legacy_note: "{{ fleet_state_dir }}/influxdb_legacy.json"
influxdb_legacy_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
influxdb_legacy_staged_config: "{{ fleet_state_dir }}/stage/influxdb_legacy_quiet.toml"
# The server's own configuration, as it was before the change.
influxdb_legacy_own_config: "{{ influxdb_legacy_backup_dir }}/files{{ influxdb_legacy_config_path }}"
# The API address in the server's own configuration (read_original_config.yml), and in the active one (query_server.yml).
influxdb_legacy_own_address: "{{ __influxdb_legacy_own | dbfleet.upgrade.influxdb_legacy('address', influxdb_legacy_config_path, influxdb_legacy_host) }}"
influxdb_legacy_address: "{{ __influxdb_legacy_served | dbfleet.upgrade.influxdb_legacy('address', influxdb_legacy_config_path, influxdb_legacy_host) }}"
influxdb_legacy_connection:
  host: "{{ influxdb_legacy_address.host }}"
  port: "{{ influxdb_legacy_address.port }}"
  ssl: "{{ influxdb_legacy_address.ssl }}"
  validate_certs: "{{ influxdb_legacy_validate_certs }}"
  ca_path: "{{ influxdb_legacy_ca_path or none }}"
  username: "{{ influxdb_legacy_admin_user }}"
  password: "{{ influxdb_legacy_admin_password }}"
  timeout: "{{ influxdb_legacy_timeout }}"
# The nodes that change at once. The first one runs the cluster-wide steps.
influxdb_legacy_members: "{{ hostvars['localhost'].fleet_planning.plan | dbfleet.upgrade.fleet('turn', inventory_hostname) }}"
influxdb_legacy_first: "{{ influxdb_legacy_members[0] }}"
# Whether this is a first attempt. If any member has an upgrade marker, all members already have their backup.
influxdb_legacy_first_attempt: "{{ influxdb_legacy_members | map('extract', hostvars, ['influxdb_legacy_node', 'resume']) | select | length == 0 }}"
# False on the path influxdb_legacy_later.
influxdb_legacy_migrates: "{{ fleet_plan_node.backup_id is match('influxdb_legacy-') }}"
# The unfinished change or, for a rollback, the last one; otherwise {}.
influxdb_legacy_begun: "{{ (fleet_kept.unfinished or (fleet_kept.last if hostvars['localhost'].fleet_run.direction == 'rollback' else none)) or {} }}"
# Whether the temporary configuration still keeps clients out. That of an earlier release has no mark, only its port.
influxdb_legacy_closed: "{{ influxdb_legacy_node.settings is not none and (influxdb_legacy_address.temporary is defined
  or (influxdb_legacy_node.resume is not none and influxdb_legacy_address.port | int == influxdb_legacy_quiet_port | int)) }}"
# Reported for a failure after clients were admitted.
influxdb_legacy_standing: >-
  The node stays on {{ fleet_plan_node.to }} and accepts writes. The 0.7 data is still in the old shards, so nothing is lost. Fix the cause
  and run again to resume, or run dbfleet.upgrade.rollback, which discards the writes since the upgrade.
