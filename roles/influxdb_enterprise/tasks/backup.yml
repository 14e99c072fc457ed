---
# In a large cluster the first look may be hours ago.
- name: Ask the cluster
  ansible.builtin.import_tasks: ask.yml

- name: See whether data nodes keep writes for others
  ansible.builtin.import_tasks: handoff.yml

- name: Fail where something speaks against taking the node away now
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_against | join('; ') }}"
  when: __influxdb_enterprise_against | length > 0
  vars:
    __influxdb_enterprise_found: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('preflight', fleet_plan_node.to,
      __influxdb_enterprise_cluster, __influxdb_enterprise_handoff, influxdb_enterprise_nodes, influxdb_enterprise_offer) }}"
    __influxdb_enterprise_against: "{{ __influxdb_enterprise_found | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Note what was kept
  ansible.builtin.set_fact:
    fleet_backup:
      kind: "{{ influxdb_enterprise_backs_up | ternary('full', 'metadata') }}"
      path: "{{ influxdb_enterprise_backup_dir }}"
      bytes: "{{ __influxdb_enterprise_copies.bytes + __influxdb_enterprise_data.bytes | default(0) }}"
      files: "{{ __influxdb_enterprise_copies.files | length }}"
      verified: true
      snapshot: "{{ __influxdb_data.snapshot | default({}) if influxdb_uses_snapshot else {} }}"
    fleet_phase_detail: "{{ __influxdb_enterprise_copies.files | length }} files copied; the cluster is whole"
