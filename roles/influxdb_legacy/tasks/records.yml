---
- name: Find the verification records
  ansible.builtin.find:
    paths: "{{ fleet_state_dir }}/backup"
    patterns: proved.json
    recurse: true
    depth: 2
  register: __influxdb_legacy_proofs

- name: Read each verification record
  ansible.builtin.slurp:
    src: "{{ item }}"
  loop: "{{ __influxdb_legacy_proofs.files | map(attribute='path') }}"
  register: __influxdb_legacy_records
