---
- name: Check that the target version responds
  ansible.builtin.include_tasks: require_version.yml
  vars:
    influxdb_legacy_wanted: "{{ fleet_plan_node.to }}"

- name: Require all 0.7 shards to be migrated
  ansible.builtin.fail:
    msg: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('not_all_migrated') }}"
  when: influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('not_all_migrated') | length > 0

- name: Verify the data
  ansible.builtin.include_tasks: verify_data.yml
  when: fleet_plan_node.state == 'upgrade'

- name: Clean up the old shards
  ansible.builtin.include_tasks: clean_up.yml
  when: influxdb_legacy_node.server.storage.old_shards | length > 0

- name: Record the verification result
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ [fleet_plan_node.to ~ ' responds', fleet_fingerprint.sentence | default(''),
      __influxdb_legacy_freed if influxdb_legacy_node.server.storage.old_shards else ''] | select | join(', ') }}"
  vars:
    __influxdb_legacy_freed: >-
      old shards {{ 'removed, which freed' if influxdb_legacy_cleanup | bool
      else 'can be removed (influxdb_legacy_cleanup), which frees' }} {{ __influxdb_legacy_old.bytes | default(0) | human_readable }}
