---
# Records the databases that the migration created, and whether it is complete.
influxdb_to_enterprise_state_file: "{{ fleet_state_dir }}/influxdb_to_enterprise.json"

# Default parameters of the private task files.
influxdb_to_enterprise_dry_run: false
influxdb_to_enterprise_with_queries: false
influxdb_to_enterprise_with_limits: false
influxdb_to_enterprise_watch_seconds: "{{ influxdb_to_enterprise_watch }}"

influxdb_to_enterprise_patterns: "{{ influxdb_to_enterprise_databases | dbfleet.upgrade.fleet('as_list') }}"
influxdb_to_enterprise_accepted: "{{ fleet_accept | dbfleet.upgrade.fleet('as_list') }}"
influxdb_to_enterprise_missing: "{{ __influxdb_to_enterprise_server_writers
  | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', __influxdb_to_enterprise_cluster_writers) }}"

# The directories that the transfer and the comparison read.
influxdb_to_enterprise_source: "{{ influxdb_to_enterprise_join.source if influxdb_to_enterprise_join else influxdb_node.settings }}"

influxdb_to_enterprise_server:
  host: "{{ influxdb_to_enterprise_move.api.host }}"
  port: "{{ influxdb_to_enterprise_move.api.port }}"
influxdb_to_enterprise_server_connection:
  ssl: "{{ influxdb_to_enterprise_move.api.ssl }}"
  validate_certs: "{{ influxdb_validate_certs | default(true) }}"
  ca_path: "{{ influxdb_ca_path | default('') or none }}"
  username: "{{ influxdb_admin_user | default('') }}"
  password: "{{ influxdb_admin_password | default('') }}"
  timeout: "{{ influxdb_timeout | default(30) }}"

# The cluster's hosts. The connection settings are those of the first.
influxdb_to_enterprise_hosts: "{{ groups['influxdb_enterprise'] | default([])
  | dbfleet.upgrade.influxdb_to_enterprise('hosts_of', hostvars, influxdb_to_enterprise_cluster) }}"
influxdb_to_enterprise_first_host: "{{ hostvars[influxdb_to_enterprise_hosts[0]] }}"
influxdb_to_enterprise_delegate: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_delegate | default('localhost') }}"
influxdb_to_enterprise_connection:
  ssl: "{{ influxdb_to_enterprise_move.ssl | default(false) }}"
  validate_certs: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_validate_certs | default(true) }}"
  ca_path: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_ca_path | default('') or none }}"
  username: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_admin_user | default('') }}"
  password: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_admin_password | default('') }}"
  timeout: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_timeout | default(30) }}"
influxdb_to_enterprise_secret: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_shared_secret | default('') }}"

# The databases for influxd-ctl restore. The backup is in stage, which cleanup empties, and no run uses that of another.
influxdb_to_enterprise_to_restore: "{{ influxdb_to_enterprise_move.backup_bytes | reject('in', __influxdb_to_enterprise_metadata.databases) | list
  if influxdb_to_enterprise_influxd_ctl and __influxdb_to_enterprise_metadata.databases is defined else [] }}"
influxdb_to_enterprise_backup_dir: "{{ fleet_state_dir }}/stage/restore/{{ hostvars['localhost'].fleet_run.id }}"
influxdb_to_enterprise_meta_node: "{{ __influxdb_to_enterprise_cluster.meta_nodes | selectattr('reached') | first }}"

# The method join. Once a join has begun, its record on the host outranks the variables.
influxdb_to_enterprise_join: "{{ __influxdb_to_enterprise_progress.join | default({}) }}"
influxdb_to_enterprise_joins: "{{ influxdb_to_enterprise_method == 'join' or influxdb_to_enterprise_join | length > 0 }}"
influxdb_to_enterprise_node: "{{ influxdb_to_enterprise_join.context if influxdb_to_enterprise_join else influxdb_to_enterprise_derived }}"
influxdb_to_enterprise_others: "{{ influxdb_to_enterprise_hosts | reject('eq', inventory_hostname) | list }}"
influxdb_to_enterprise_peers: "{{ __influxdb_to_enterprise_peers.results | dbfleet.upgrade.influxdb_to_enterprise('peers') }}"
influxdb_to_enterprise_is_member: "{{ __influxdb_to_enterprise_cluster
  | dbfleet.upgrade.influxdb_to_enterprise('is_member', influxdb_to_enterprise_node.address) }}"
influxdb_to_enterprise_endpoints: "{{ __influxdb_to_enterprise_cluster | dbfleet.upgrade.influxdb_to_enterprise('join_endpoints',
  influxdb_to_enterprise_hosts, hostvars, inventory_hostname, influxdb_to_enterprise_node) }}"
influxdb_to_enterprise_saved_move: "{{ influxdb_to_enterprise_move
  | dbfleet.upgrade.influxdb_to_enterprise('with_metadata', influxdb_to_enterprise_join.metadata, influxdb_to_enterprise_patterns) }}"
influxdb_to_enterprise_program: "{{ fleet_node.binary or influxdb_program | default('/usr/bin/influxd') }}"
influxdb_to_enterprise_binary: "{{ influxdb_to_enterprise_program if fleet_packages.new.manager == 'archive' else '' }}"
influxdb_to_enterprise_replaced: "{{ [fleet_packages.old
  | combine({'name': influxdb_node.package.name, 'version': influxdb_node.version, 'binary': fleet_node.binary})]
  + __influxdb_to_enterprise_installation.displaced | default([]) | rejectattr('name', 'eq', influxdb_node.package.name) | list }}"
influxdb_to_enterprise_staged_config: "{{ fleet_state_dir }}/stage/influxdb-data.conf"
influxdb_to_enterprise_config_options:
  version: "{{ influxdb_to_enterprise_move.release }}"
  hostname: "{{ influxdb_to_enterprise_hostname or inventory_hostname }}"
  license_key: "{{ influxdb_to_enterprise_license_key }}"
  license_path: "{{ influxdb_to_enterprise_license_path }}"
  meta_ssl: "{{ influxdb_to_enterprise_ssl | bool }}"
  shared_secret: "{{ influxdb_to_enterprise_first_host.influxdb_enterprise_internal_shared_secret | default('') or influxdb_to_enterprise_secret }}"
  config: "{{ influxdb_to_enterprise_config | dbfleet.upgrade.fleet('as_dict') }}"
