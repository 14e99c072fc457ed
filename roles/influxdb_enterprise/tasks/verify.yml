---
- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

# One response may show an outdated version. During recovery, other nodes may still be down.
- name: Wait for a node that is drained or not reported as healthy
  ansible.builtin.include_tasks: wait_for_rejoin.yml
  when: influxdb_enterprise_node.out | length > 0 or (__influxdb_enterprise_direction != 'recover' and __influxdb_enterprise_problem | length > 0)

- name: Record the verdict of an unverified earlier change
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: save_earlier_verdict
    rolespec_validate: false
  when:
    - fleet_plan_node.state == 'nothing'
    - influxdb_unproved | length > 0

- name: Verify the data
  ansible.builtin.include_tasks: verify_data.yml
  when: fleet_plan_node.state == 'upgrade'

- name: Require the same service
  ansible.builtin.fail:
    msg: "{{ fleet_service.objection }}"
  when: fleet_service.objection | default('') | length > 0

- name: Record the verification
  ansible.builtin.set_fact:
    fleet_standing: ""
    fleet_phase_detail: "{{ ([fleet_plan_node.to ~ ' serves'] + [fleet_fingerprint, __influxdb_enterprise_cluster.comparison | default({})]
      | selectattr('sentence', 'defined') | map(attribute='sentence') | list) | join('; ') }}"
