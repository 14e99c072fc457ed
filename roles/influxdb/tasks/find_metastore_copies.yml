---
- name: Search for copies of the metastore
  ansible.builtin.find:
    paths:
      - "{{ influxdb_node.settings.meta_dir | dirname }}"
      - "{{ fleet_state_dir }}"
    patterns: ["raft.db*", "meta.db*", "meta.[0-9]*"]
    recurse: true
    depth: 6
  register: __influxdb_copies_found

- name: Add the copies to the finding
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings | dbfleet.upgrade.influxdb('with_copies', __influxdb_copies_found) }}"
