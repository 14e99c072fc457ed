---
# Nothing is asked of a server whose data has moved, nor of one that a dead run has locked and that is to be freed.
- name: Check whether the data can move
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - not fleet_node.moved
  block:
    - name: See what would have to be made in the cluster
      ansible.builtin.include_tasks: metadata.yml
      vars:
        influxdb_to_enterprise_is_trial: true
      when: influxdb_to_enterprise_move.data_nodes | length > 0

    - name: Check whether the cluster accepts the password hashes
      ansible.builtin.include_tasks: users.yml
      vars:
        influxdb_to_enterprise_is_trial: true
      when: __influxdb_to_enterprise_made.without_password | default([]) | length > 0

    - name: Note the findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('against_the_move', __influxdb_to_enterprise_cluster,
          __influxdb_to_enterprise_made | default({}), __influxdb_to_enterprise_users | default({})) }}"
