---
# Described in meta/argument_specs.yml.
influxdb_rebalance_remove: false
influxdb_rebalance_truncate: true
influxdb_rebalance_wait: 0
influxdb_rebalance_copies: 2
influxdb_rebalance_compare: true
influxdb_rebalance_data_dir: /var/lib/influxdb/data
influxdb_rebalance_ssl: false
influxdb_rebalance_method: auto

# Ansible's configured values, with keepalives; see plugins/plugin_utils/_ansible/keepalive.py.
ansible_ssh_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_args') }}"
ansible_ssh_common_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_common_args') }}"
ansible_ssh_extra_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_extra_args') }}"
ansible_control_path: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'control_path') }}"
