---
- name: End the clients, who wrote through the upgrade
  hosts: localhost
  gather_facts: false
  tasks:
    - name: End them
      ansible.builtin.include_tasks: ../shared/tasks/end_clients.yml

- name: Take a data node's copy of a shard away
  hosts: meta1
  gather_facts: false
  vars:
    meta_nodes: [{host: "{{ hostvars.meta1.ansible_host }}"}, {host: "{{ hostvars.meta2.ansible_host }}"}, {host: "{{ hostvars.meta3.ansible_host }}"}]
  tasks:
    - name: Look for a shard
      dbfleet.upgrade.influxdb_cluster_info:
        meta_nodes: "{{ meta_nodes }}"
      delegate_to: localhost
      register: cluster

    - name: Remove a copy
      dbfleet.upgrade.influxdb_cluster_shard:
        meta_nodes: "{{ meta_nodes }}"
        shard: "{{ cluster.shards[0].id }}"
        address: "{{ cluster.shards[0].owners[0].address }}"
        state: absent
        data_nodes:
          - {address: "data1:8088", host: "{{ hostvars.data1.ansible_host }}"}
          - {address: "data2:8088", host: "{{ hostvars.data2.ansible_host }}"}
      delegate_to: localhost

- name: Have it made again
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_rebalance

- name: See that it was
  hosts: meta1
  gather_facts: false
  tasks:
    - name: Fail unless one shard was copied
      ansible.builtin.assert:
        that:
          - __influxdb_rebalance_result.plan | length == 1
          - __influxdb_rebalance_result.left | length == 0
          - __influxdb_rebalance_result.comparison.after['values'] > 0

# Between the upgrade and the second run: what the second run must leave alone is written down.
- name: Remember
  hosts: influxdb_enterprise
  gather_facts: false
  tasks:
    - name: Look at everything that a run can change
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Keep it for the verification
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
