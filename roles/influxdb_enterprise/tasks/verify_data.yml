---
# A meta node must know the same members as before. The last data node runs the verification of every data node.
- name: Compare the member list with the one from before
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('proved', __influxdb_enterprise_cluster) }}"
  when: influxdb_enterprise_node.kind == 'meta'

- name: Verify every data node in the run
  ansible.builtin.include_tasks: compare.yml
  loop: "{{ influxdb_enterprise_hosts | dbfleet.upgrade.influxdb_enterprise('to_prove', hostvars, hostvars['localhost'].fleet_planning.plan) }}"
  loop_control:
    loop_var: influxdb_enterprise_baseline
    label: "{{ influxdb_enterprise_baseline.host }}"
  when:
    - influxdb_enterprise_node.kind == 'data'
    - __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('is_uniform')

- name: Compare the replicas, unless a node has lost data
  ansible.builtin.include_tasks: compare_replicas.yml
  when:
    - influxdb_enterprise_node.kind == 'data'
    - __influxdb_enterprise_direction != 'recover'
    - __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('is_uniform')
    - influxdb_enterprise_hosts | map('extract', hostvars) | map(attribute='fleet_fingerprint.differences', default=[]) | flatten | length == 0

# A run that ends before this comparison has passed is resumed. A loss of data has a record of its own.
- name: Compare the service
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_enterprise_service_state: compared

# The gate and the report judge the other data nodes by their own comparisons.
- name: Fail unless this data node is verified
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection') }}"
  when:
    - influxdb_enterprise_node.kind == 'data'
    - fleet_fingerprint | length > 0
    - fleet_fingerprint | dbfleet.upgrade.fleet('objection') | length > 0
