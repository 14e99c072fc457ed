---
- name: Check the health of a node that already runs the target
  ansible.builtin.set_fact:
    fleet_findings: "{{ influxdb_node | dbfleet.upgrade.influxdb('preflight', fleet_target_version, influxdb_offer, {}, {}) }}"
    fleet_config: {}
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_node.version == fleet_target_version

- name: Run the full preflight on a node that changes or is unhealthy
  ansible.builtin.include_tasks: preflight_full.yml
  when: >-
    hostvars['localhost'].fleet_run.direction != 'upgrade' or influxdb_node.version != fleet_target_version
    or influxdb_unproved | length > 0 or fleet_findings | length > 0
