---
# Written before anything is stopped and removed after the verification, so that the next run finishes the change.
- name: Write the upgrade marker
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_legacy_note }}"
    content: "{{ {'id': fleet_plan_node.backup_id, 'source': fleet_plan_node.from, 'target': fleet_plan_node.to} | to_json }}"
