---
- name: Rebalance
  delegate_to: "{{ influxdb_rebalance_delegate }}"
  become: false
  vars:
    ansible_become: false
  block:
    # The inventory does not tell meta nodes from data nodes, so all are asked.
    - name: Ask the meta nodes who is a member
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

    - name: Plan
      ansible.builtin.include_tasks: spread.yml
      vars:
        influxdb_rebalance_is_trial: true

    - name: Show the plan
      ansible.builtin.debug:
        msg: "{{ __influxdb_rebalance_spread | dbfleet.upgrade.influxdb_rebalance('planned') }}"

    - name: Spread the shards
      ansible.builtin.include_tasks: spread.yml
      when: not ansible_check_mode

    - name: Tell what is left
      ansible.builtin.debug:
        msg: "{{ __influxdb_rebalance_spread | dbfleet.upgrade.influxdb_rebalance('outcome') }}"
      when: not ansible_check_mode

    - name: Fail where a shard lacks copies for want of room
      ansible.builtin.fail:
        msg: >-
          No data node has room for more copies of the shards {{ __influxdb_rebalance_spread.without_room[:10] | join(', ') }}.
          What to do: add a data node or larger disks, or have the retention policies want fewer copies.
      when: __influxdb_rebalance_spread.without_room | length > 0
