# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Uses the cluster's inventory. Needs meta_nodes, the cluster addresses failed and replacement, which may be the same,
# and replacement_host: the inventory name of a host with an empty, stopped data node.
- name: Check the input
  hosts: influxdb_enterprise
  gather_facts: false
  tasks:
    - name: Require that the run selects the replacement
      ansible.builtin.assert:
        that: replacement_host in ansible_play_hosts_all
        fail_msg: Add replacement_host to the group influxdb_enterprise, and to --limit if you use it.
        quiet: true

- name: Replace a failed data node of an InfluxDB cluster
  hosts: "{{ replacement_host | default('none') }}"  # a syntax check has no variables
  gather_facts: false
  vars:
    connection_options:
      meta_nodes: "{{ meta_nodes }}"
      data_nodes: "{{ data_nodes | default([]) }}"
      ssl: "{{ influxdb_rebalance_ssl | default(false) }}"
      ca_path: "{{ influxdb_enterprise_ca_path | default(none) }}"
      username: "{{ influxdb_enterprise_admin_user | default('') }}"
      password: "{{ influxdb_enterprise_admin_password | default('') }}"
  module_defaults:
    dbfleet.upgrade.influxdb_cluster_info: "{{ connection_options }}"
    dbfleet.upgrade.influxdb_cluster_member: "{{ connection_options }}"
  tasks:
    - name: Find the members that do not take part in the cluster
      dbfleet.upgrade.influxdb_cluster_info:
      delegate_to: localhost
      register: cluster

    - name: Remove the failed node, if the others can read each of its shards
      dbfleet.upgrade.influxdb_cluster_member:
        kind: data
        address: "{{ failed }}"
        state: absent
        force: true
        accept: [verification-partial]
      delegate_to: localhost
      when: failed in cluster.members | rejectattr('version') | map(attribute='address')

    # Any earlier, the others would send it the failed node's writes.
    - name: Start the replacement
      ansible.builtin.service:
        name: influxdb
        state: started
      become: true

    - name: Add the replacement
      dbfleet.upgrade.influxdb_cluster_member:
        kind: data
        address: "{{ replacement }}"
      delegate_to: localhost
      register: added
      until: added.reason | default('') != 'node-unchecked'

- name: Copy the missing replicas
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_rebalance
