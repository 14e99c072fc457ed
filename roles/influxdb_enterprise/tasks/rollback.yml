---
- name: Find the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_enterprise_node.package.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
    backup_id: "{{ fleet_plan_node.backup_id }}"
  register: __influxdb_enterprise_old

- name: Prepare the baseline for verifying the rollback of a data node
  ansible.builtin.include_tasks: data_node_step.yml
  vars:
    influxdb_enterprise_step: baseline_rollback
    influxdb_enterprise_step_host: "{{ inventory_hostname }}"
    # While versions are mixed only metadata queries are reliable, and some rollbacks restore the earlier metadata.
    influxdb_renews_fingerprint: "{{ influxdb_uses_snapshot and not influxdb_enterprise_rewritten }}"
  when: influxdb_enterprise_node.kind == 'data'

- name: Record the service before a requested rollback
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_enterprise_service_state: recorded
  when: __influxdb_enterprise_direction == 'rollback' and influxdb_enterprise_node.resume is none

- name: Stop a cluster whose nodes roll back together
  ansible.builtin.include_tasks: stop_cluster.yml
  when: influxdb_enterprise_at_once

- name: Restore the old version
  ansible.builtin.include_tasks: change_drained.yml
  vars:
    influxdb_enterprise_change: rollback_in_order

- name: Wait for the node to rejoin the cluster
  ansible.builtin.include_tasks: wait_for_rejoin.yml
  vars:
    influxdb_enterprise_wanted: "{{ fleet_plan_node.from }}"

- name: Verify the data
  ansible.builtin.include_tasks: verify_data.yml
