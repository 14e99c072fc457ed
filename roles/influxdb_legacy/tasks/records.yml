---
- name: Find the verification records
  ansible.builtin.find:
    paths: "{{ fleet_state_dir }}/backup"
    patterns: proved.json
    recurse: true
    depth: 2
  register: __influxdb_legacy_proofs
  when: influxdb_legacy_node.state.exists or influxdb_legacy_cleanup | bool

- name: Read each verification record
  ansible.builtin.slurp:
    src: "{{ item }}"
  loop: "{{ __influxdb_legacy_proofs.files | default([]) | map(attribute='path') }}"
  register: __influxdb_legacy_records
