---
- name: Rebalance
  delegate_to: "{{ influxdb_rebalance_delegate }}"
  become: false
  vars:
    ansible_become: false
  block:
    # The inventory does not distinguish meta nodes from data nodes, so all are queried.
    - name: Query the cluster members
      dbfleet.upgrade.influxdb_cluster_info:
        meta_nodes: "{{ influxdb_rebalance_hosts | dbfleet.upgrade.influxdb_rebalance('addresses', hostvars) }}"
        ssl: "{{ influxdb_rebalance_ssl }}"
        validate_certs: "{{ influxdb_rebalance_connection.validate_certs }}"
        ca_path: "{{ influxdb_rebalance_connection.ca_path or omit }}"
        username: "{{ influxdb_rebalance_connection.username or omit }}"
        password: "{{ omit if influxdb_rebalance_secret else influxdb_rebalance_connection.password or omit }}"
        shared_secret: "{{ influxdb_rebalance_secret or omit }}"
        timeout: "{{ influxdb_rebalance_connection.timeout }}"
        shards: false
      register: __influxdb_rebalance_cluster

    - name: Plan the rebalance
      ansible.builtin.include_tasks: rebalance.yml
      vars:
        influxdb_rebalance_check_only: true

    - name: Show the plan
      ansible.builtin.debug:
        msg: "{{ __influxdb_rebalance_result | dbfleet.upgrade.influxdb_rebalance('planned') }}"

    - name: Apply the plan
      ansible.builtin.include_tasks: rebalance.yml
      when: not ansible_check_mode

    - name: Show the remaining steps
      ansible.builtin.debug:
        msg: "{{ __influxdb_rebalance_result | dbfleet.upgrade.influxdb_rebalance('outcome') }}"
      when: not ansible_check_mode

    - name: Require disk space for every replica
      ansible.builtin.fail:
        msg: >-
          No data node has disk space for more replicas of these shards: {{ __influxdb_rebalance_result.without_room[:10] | join(', ') }}.
          What to do: add a data node or larger disks, or lower the replication factor.
      when: __influxdb_rebalance_result.without_room | length > 0
