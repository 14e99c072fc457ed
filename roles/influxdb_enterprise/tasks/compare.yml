---
- name: Compare the data node with its baseline
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.compare_data_node}
  delegate_to: "{{ influxdb_enterprise_change.host }}"
  delegate_facts: true

# A task of its own: in a joint rollback several hosts compare the node, and the verdict ends the recording of its clients' changes.
- name: Mark the data node as verified, unless it differs
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.mark_data_node}
  delegate_to: "{{ influxdb_enterprise_change.host }}"
  delegate_facts: true
