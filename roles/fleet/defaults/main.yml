---
# Settings for every path; see meta/argument_specs.yml.
fleet_target_version: "{{ __fleet_package_version }}"
fleet_package: {}
fleet_package_checksum: ""
fleet_rollback_package: {}
fleet_rollback_package_checksum: ""
fleet_container: ""
fleet_container_variables: {}
fleet_hops: []
fleet_status_strict: false
fleet_cluster: "{{ inventory_hostname }}"
fleet_rank: 0
fleet_accept: []
fleet_rollback: auto
fleet_hold: false
fleet_canary: null
fleet_waves: []
fleet_wave_limit: null
fleet_max_failures: ""
fleet_skip_refused: 0
fleet_pause_after: 0
fleet_plan: ""
fleet_plan_only: false
fleet_report_dir: "{{ '.' | realpath }}/fleet-report"
fleet_cache_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/.cache/dbfleet"
fleet_product: []
fleet_instance: ""
fleet_state_dir: /var/lib/dbfleet
fleet_backup_dir: ""
fleet_backup_name: ""
fleet_backup_host: ""
fleet_restore_keep: ""
fleet_restore_drill: null
fleet_verify_level: points
fleet_workers: 0
fleet_bandwidth: 0
fleet_swap_timeout: 3600
fleet_reconnect_timeout: 300
fleet_clients_period: 604800
fleet_clients_read_time: 3
fleet_break_lock: false
fleet_cluster_members: []
fleet_slice: ""
fleet_soak_time: 0
fleet_deadline: ""
fleet_restart_all: ""
fleet_hook_preflight: ""
fleet_hook_before_node: ""
fleet_hook_while_stopped: ""
fleet_hook_after_node: ""
fleet_hook_on_failure: ""
fleet_hook_always: ""
fleet_report_sources: []

# Ansible's configured values, with keepalives; see plugins/plugin_utils/_ansible/keepalive.py.
ansible_ssh_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_args') }}"
ansible_ssh_common_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_common_args') }}"
ansible_ssh_extra_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_extra_args') }}"
ansible_control_path: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'control_path') }}"
