---
- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

- name: Require a healthy cluster with this node on the target version
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_problem }}"
  when:
    # Other nodes may need recovery first.
    - hostvars['localhost'].fleet_run.direction != 'recover'
    - __influxdb_enterprise_problem | length > 0
  vars:
    __influxdb_enterprise_problem: "{{ __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('not_settled', influxdb_enterprise_node,
      fleet_plan_node.to) }}"

- name: Undo the drain of an interrupted run
  ansible.builtin.include_tasks: wait_for_rejoin.yml
  vars:
    influxdb_enterprise_wanted: "{{ fleet_plan_node.to }}"
  when:
    - fleet_plan_node.state == 'nothing'
    - influxdb_enterprise_node.out | length > 0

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

- name: Record the verification
  ansible.builtin.set_fact:
    fleet_standing: ""
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves{{ ('; ' ~ fleet_fingerprint.sentence) if fleet_fingerprint.sentence is defined else '' }}"
