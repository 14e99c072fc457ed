---
# In a large cluster, preflight may have been hours ago.
- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

- name: Query the hinted handoff queues
  ansible.builtin.import_tasks: query_handoff.yml

- name: Require a healthy cluster before the restart
  ansible.builtin.fail:
    msg: "{{ __influxdb_enterprise_blockers | join('; ') }}"
  when: __influxdb_enterprise_blockers | length > 0
  vars:
    __influxdb_enterprise_found: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('preflight', fleet_plan_node.to,
      __influxdb_enterprise_cluster, __influxdb_enterprise_handoff, influxdb_enterprise_members, fleet_packages.new)
      + influxdb_enterprise_peer_findings }}"
    __influxdb_enterprise_blockers: "{{ __influxdb_enterprise_found | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Record the service
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_enterprise_service_state: recorded
  when: influxdb_enterprise_node.resume is none

- name: Record the backup
  ansible.builtin.set_fact:
    fleet_backup:
      kind: "{{ influxdb_enterprise_backs_up | ternary('full', 'metadata') }}"
      path: "{{ influxdb_enterprise_backup_dir }}"
      bytes: "{{ __influxdb_enterprise_copies.bytes + __influxdb_enterprise_data.bytes | default(0) }}"
      files: "{{ __influxdb_enterprise_copies.files | length }}"
      verified: true
      snapshot: "{{ __influxdb_data.snapshot | default({}) if influxdb_uses_snapshot else {} }}"
    fleet_phase_detail: configuration and metadata copied; the cluster is healthy
