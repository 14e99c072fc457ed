---
influxdb_binary: "{{ influxdb_node.package.binary | default(influxdb_program) }}"
influxdb_packaged_config: /etc/influxdb/influxdb.conf
influxdb_staged_config: "{{ fleet_state_dir }}/stage/{{ 'influxdb' if hostvars['localhost'].fleet_run.direction == 'upgrade' else 'rollback' }}.conf"
influxdb_staged_tsm: "{{ fleet_state_dir }}/stage/influx_tsm"
influxdb_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
influxdb_served_config: "{{ influxdb_config_path or (__influxdb_inspection.node | dbfleet.upgrade.influxdb('config_path')) }}"
influxdb_folders: "{{ {} if influxdb_node.settings is none else __influxdb_inspection.folders if __influxdb_shards is skipped else __influxdb_shards }}"
influxdb_restores: "{{ influxdb_rollback_data == 'snapshot' and hostvars['localhost'].fleet_run.direction == 'rollback' }}"
influxdb_rollback_is_staged: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' and fleet_node.stages_rollback and fleet_kept.unfinished is none }}"

# The metastore option of node_swap.
influxdb_metastore: "{{ (influxdb_node | dbfleet.upgrade.influxdb('metastore', __influxdb_metastore_note.content | b64decode | from_json,
  influxdb_backup_dir ~ '/metastore', influxdb_binary)) if fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft') else {} }}"

# The node whose data is checked and verified. The role influxdb_enterprise passes a data node instead.
influxdb_subject: "{{ influxdb_node }}"

# The address of the HTTP API, as seen from influxdb_api_delegate. In a delegated task, an unset ansible_host means the delegate.
influxdb_api:
  host: "{{ influxdb_api_host or (influxdb_node.settings.http.host if influxdb_api_delegate == inventory_hostname
    else hostvars[inventory_hostname].ansible_host | default(inventory_hostname)) }}"
  port: "{{ (influxdb_api_port | int) or influxdb_node.settings.http.port }}"
  ssl: "{{ influxdb_node.settings.http.https }}"
