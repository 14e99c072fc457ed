---
- name: Stop the writes
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the clients
      ansible.builtin.include_tasks: ../shared/tasks/end_clients.yml

- name: Remove a shard replica from a data node
  hosts: meta1
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  vars:
    meta_nodes: [{host: "{{ hostvars.meta1.ansible_host }}"}, {host: "{{ hostvars.meta2.ansible_host }}"}, {host: "{{ hostvars.meta3.ansible_host }}"}]
  tasks:
    - name: Find a shard
      dbfleet.upgrade.influxdb_cluster_info:
        meta_nodes: "{{ meta_nodes }}"
      delegate_to: localhost
      register: cluster

    - name: Remove a replica
      dbfleet.upgrade.influxdb_cluster_shard:
        meta_nodes: "{{ meta_nodes }}"
        shard: "{{ cluster.shards[0].id }}"
        address: "{{ cluster.shards[0].owners[0].address }}"
        state: absent
        data_nodes:
          - {address: "data1:8088", host: "{{ hostvars.data1.ansible_host }}"}
          - {address: "data2:8088", host: "{{ hostvars.data2.ansible_host }}"}
      delegate_to: localhost

- name: Restore the replica
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_rebalance

- name: Verify that the replica was restored
  hosts: meta1
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Fail unless one shard was copied
      ansible.builtin.assert:
        that:
          - __influxdb_rebalance_result.plan | length == 1
          - __influxdb_rebalance_result.left | length == 0
          - __influxdb_rebalance_result.comparison.after['values'] > 0

# Runs after the upgrade and records the state that the second run must not change.
- name: Record the state before the second run
  hosts: influxdb_enterprise
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: List files and processes
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ effects.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/effects-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

    - name: Keep the report of the upgrade, which the second run replaces
      ansible.builtin.copy:
        src: "{{ fleet_report_dir }}/"
        dest: "{{ fleet_report_dir }}-upgrade/"
        mode: preserve
      delegate_to: localhost
      run_once: true
