---
# Default of rebalance.yml.
influxdb_rebalance_check_only: false

# The nodes of this host's cluster. The first one runs the rebalance, with its own variables.
influxdb_rebalance_hosts: "{{ ansible_play_hosts_all | dbfleet.upgrade.influxdb_rebalance('hosts_of', hostvars, fleet_cluster | default('')) }}"
influxdb_rebalance_data_nodes: "{{ __influxdb_rebalance_cluster
  | dbfleet.upgrade.influxdb_rebalance('endpoints', influxdb_rebalance_hosts, hostvars) }}"
influxdb_rebalance_delegate: "{{ influxdb_enterprise_delegate | default('localhost') }}"
influxdb_rebalance_secret: "{{ influxdb_enterprise_shared_secret | default('') }}"
influxdb_rebalance_connection:
  validate_certs: "{{ influxdb_enterprise_validate_certs | default(true) }}"
  ca_path: "{{ influxdb_enterprise_ca_path | default('') or none }}"
  username: "{{ influxdb_enterprise_admin_user | default('') }}"
  password: "{{ influxdb_enterprise_admin_password | default('') }}"
  timeout: "{{ influxdb_enterprise_timeout | default(30) }}"
