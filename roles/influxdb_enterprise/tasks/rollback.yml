---
- name: Find the package of the old release
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_enterprise_node.package.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_plan_node.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache]
  register: __influxdb_enterprise_old

- name: Prepare the baseline for verifying the rollback of a data node
  ansible.builtin.include_tasks: count.yml
  vars:
    influxdb_enterprise_count: baseline_rollback
    influxdb_enterprise_counted: "{{ inventory_hostname }}"
    # While versions are mixed only metadata queries are reliable, and some rollbacks restore the earlier metadata.
    influxdb_renews_fingerprint: "{{ influxdb_uses_snapshot and not influxdb_enterprise_rewritten }}"
  when: influxdb_enterprise_node.kind == 'data'

- name: Stop all nodes of a cluster that goes back at once
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_enterprise_at_once

- name: Put the old release back
  ansible.builtin.include_tasks: aside.yml
  vars:
    influxdb_enterprise_change: back

- name: Wait until the cluster has taken the node in again
  ansible.builtin.include_tasks: settle.yml
  vars:
    influxdb_enterprise_wanted: "{{ fleet_plan_node.from }}"

- name: Prove that nothing is lost
  ansible.builtin.include_tasks: prove.yml
