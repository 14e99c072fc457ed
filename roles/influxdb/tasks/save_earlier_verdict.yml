---
# The run only gets here if any differences were accepted.
- name: Mark the earlier change as verified or accepted
  dbfleet.upgrade.node_note:
    path: "{{ fleet_state_dir }}/backup/{{ influxdb_unproved.id }}/{{ influxdb_unproved.comparison.differences | ternary('accepted', 'proved') }}.json"
    content: "{{ influxdb_unproved.comparison | to_json }}"
