---
- name: Check the health of a node that already runs the target, or is to be rolled back
  ansible.builtin.set_fact:
    fleet_findings: "{{ influxdb_node | dbfleet.upgrade.influxdb('preflight', fleet_target_version, influxdb_offer, {}, {}, __influxdb_direction) }}"
    fleet_config: {}
  when: >-
    (__influxdb_direction == 'upgrade' and influxdb_node.version == fleet_target_version and fleet_node.revision is undefined)
    or (__influxdb_direction == 'rollback' and fleet_kept.last is not none)
  vars:
    __influxdb_direction: "{{ hostvars['localhost'].fleet_run.direction }}"

- name: Run the full preflight on a node that changes or is unhealthy
  ansible.builtin.include_tasks: preflight_full.yml
  when: >-
    hostvars['localhost'].fleet_run.direction != 'upgrade' or influxdb_node.version != fleet_target_version or fleet_node.revision is defined
    or influxdb_unproved | length > 0 or fleet_findings | length > 0
