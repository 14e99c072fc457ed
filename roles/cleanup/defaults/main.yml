---
# Described in meta/argument_specs.yml.
cleanup_remove_newer_data: false
cleanup_data_dirs: []

# Ansible's configured values, with keepalives; see plugins/plugin_utils/_ansible/keepalive.py.
ansible_ssh_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_args') }}"
ansible_ssh_common_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_common_args') }}"
ansible_ssh_extra_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_extra_args') }}"
ansible_control_path: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'control_path') }}"
