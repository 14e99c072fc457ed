---
- name: Compare the data with the baseline
  ansible.builtin.include_tasks: comparison.yml

- name: Mark the change as verified on the node
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_backup_dir }}/proved.json"
    content: "{{ __influxdb_comparison | to_json }}"
  when:
    - __influxdb_comparison | dbfleet.upgrade.fleet('objection') | length == 0
    - not fleet_service.objection | default('')
