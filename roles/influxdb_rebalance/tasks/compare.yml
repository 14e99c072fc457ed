---
# Each data node answers out of its own copies first. A point that a client has just written may be on its way.
- name: Compare what the data nodes hold
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_rebalance_connection }}"
  block:
    - name: Count what the first one holds
      dbfleet.upgrade.influxdb_fingerprint:
        host: "{{ influxdb_rebalance_data_nodes[0].host }}"
        port: "{{ influxdb_rebalance_data_nodes[0].port }}"
      register: __influxdb_rebalance_first

    - name: Count the same on the others
      dbfleet.upgrade.influxdb_fingerprint:
        host: "{{ item.host }}"
        port: "{{ item.port }}"
        baseline: "{{ __influxdb_rebalance_first.fingerprint }}"
      loop: "{{ influxdb_rebalance_data_nodes[1:] }}"
      loop_control:
        label: "{{ item.host }}"
      register: __influxdb_rebalance_others
      until: __influxdb_rebalance_others.equal | default(false)
      retries: 3
      delay: 10
      failed_when: __influxdb_rebalance_others.msg is defined

    # More than in the baseline is no difference, so the first one is compared as well.
    - name: Count on the first one what another one holds
      dbfleet.upgrade.influxdb_fingerprint:
        host: "{{ item.host }}"
        port: "{{ item.port }}"
        baseline: "{{ __influxdb_rebalance_others.results[0].fingerprint }}"
      loop: "{{ influxdb_rebalance_data_nodes[:1] }}"
      loop_control:
        label: "{{ item.host }}"
      register: __influxdb_rebalance_back

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_rebalance_first.fingerprint
      | dbfleet.upgrade.influxdb_rebalance('comparison', __influxdb_rebalance_others.results + __influxdb_rebalance_back.results) }}"

- name: Fail unless all hold the same
  ansible.builtin.fail:
    msg: >-
      Some data nodes hold fewer points than others: {{ fleet_fingerprint.differences[:3] | join('; ') }}.
      What to do: run again when all members are up; where it stays so, remove the copy that lacks something with influxdb_cluster_shard
      (state absent), and run again, which copies it anew.
  when: fleet_fingerprint.differences | length > 0

- name: Require a complete comparison
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept | default([])) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept | default([])) | length > 0

- name: Show the result of the comparison
  ansible.builtin.debug:
    msg: "Data on the data nodes: {{ fleet_fingerprint | dbfleet.upgrade.fleet('summary') }}"

- name: Remove moved and surplus replicas
  dbfleet.upgrade.influxdb_cluster_shard:
    meta_nodes: "{{ __influxdb_rebalance_cluster | dbfleet.upgrade.influxdb_rebalance('meta_nodes') }}"
    ssl: "{{ influxdb_rebalance_ssl }}"
    validate_certs: "{{ influxdb_rebalance_connection.validate_certs }}"
    ca_path: "{{ influxdb_rebalance_connection.ca_path or omit }}"
    username: "{{ influxdb_rebalance_connection.username or omit }}"
    password: "{{ omit if influxdb_rebalance_secret else influxdb_rebalance_connection.password or omit }}"
    shared_secret: "{{ influxdb_rebalance_secret or omit }}"
    timeout: "{{ influxdb_rebalance_connection.timeout }}"
    shard: "{{ item.shard }}"
    address: "{{ item.address }}"
    state: absent
  loop: "{{ __influxdb_rebalance_spread.deferred }}"
