---
- name: Query every host that may be a meta node
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    influxdb_enterprise_members: "{{ influxdb_enterprise_nodes + influxdb_enterprise_candidates }}"

- name: Record the members outside this run
  ansible.builtin.set_fact:
    influxdb_enterprise_peers: "{{ __influxdb_enterprise_cluster
      | dbfleet.upgrade.influxdb_enterprise('peers', influxdb_enterprise_nodes, influxdb_enterprise_candidates) }}"
