---
- name: List the cluster's users
  dbfleet.upgrade.influxdb_info:
    host: "{{ item.host }}"
    port: "{{ item.port }}"
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  loop: "{{ influxdb_to_enterprise_move.data_nodes if fleet_node.moved else [] }}"
  register: __influxdb_to_enterprise_cluster_users
  failed_when: false
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Plan the server's configuration
  ansible.builtin.import_tasks: join_carry.yml
  vars:
    influxdb_to_enterprise_dry_run: true

# The rollback of an unfinished join returns to the service that clients knew, so it needs no acceptance.
- name: Record the findings of the rollback
  ansible.builtin.set_fact:
    fleet_config:
      diff: "{{ __influxdb_to_enterprise_progress.config_diff }}"
    fleet_findings: "{{ influxdb_to_enterprise_join | dbfleet.upgrade.influxdb_to_enterprise('rollback_findings', __influxdb_to_enterprise_cluster)
      + (__influxdb_to_enterprise_progress.findings if fleet_node.moved else []) }}"
