---
# In a large fleet, detection may have run hours ago.
- name: Check that the old version responds
  ansible.builtin.include_tasks: require_version.yml
  vars:
    influxdb_legacy_wanted: "{{ fleet_plan_node.from }}"
  when: influxdb_legacy_first_attempt

- name: Back up the configuration and service scripts
  dbfleet.upgrade.node_copies:
    paths: "{{ [influxdb_legacy_config_path] + influxdb_legacy_node.service.unit_files + influxdb_legacy_node.service.environment_files }}"
    dest: "{{ influxdb_legacy_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if influxdb_legacy_first_attempt else omit }}"
  register: __influxdb_legacy_copies

- name: Record the service
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_legacy_service_state: recorded
  when: influxdb_legacy_first_attempt

- name: Take the fingerprint of the cluster
  when: influxdb_legacy_first_attempt
  vars:
    __influxdb_legacy_taken: "{{ hostvars[influxdb_legacy_first].influxdb_legacy_fingerprint.fingerprint | default({}) }}"
  block:
    - name: Take the fingerprint
      ansible.builtin.include_tasks: fingerprint.yml
      vars:
        influxdb_legacy_baseline: {}
      when: inventory_hostname == influxdb_legacy_first

    - name: Require the first node's fingerprint
      ansible.builtin.fail:
        msg: "{{ influxdb_legacy_first }} could not take the fingerprint of the cluster's data"
      when: __influxdb_legacy_taken | length == 0

    - name: Require a complete or accepted fingerprint before any change
      ansible.builtin.fail:
        msg: "{{ __influxdb_legacy_gaps | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
      when:
        - __influxdb_legacy_gaps.skipped | length > 0
        - __influxdb_legacy_gaps | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0
      vars:
        __influxdb_legacy_gaps:
          skipped: "{{ __influxdb_legacy_taken.skipped }}"

    # Every node has it, so that any of them can be compared later.
    - name: Store the fingerprint
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_legacy_backup_dir }}/fingerprint.json"
        content: "{{ __influxdb_legacy_taken | to_json }}"

    - name: Store the cluster members
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_legacy_backup_dir }}/cluster.json"
        content: "{{ {'nodes': influxdb_legacy_members} | to_json }}"

- name: Record the backup
  ansible.builtin.set_fact:
    fleet_backup:
      kind: "{{ 'directories, copied while the service is stopped' if influxdb_legacy_backup == 'copy' else 'raft and wal, without shards' }}"
      path: "{{ influxdb_legacy_backup_dir }}"
      bytes: "{{ __influxdb_legacy_copies.bytes | int }}"
      files: "{{ __influxdb_legacy_copies.files | length }}"
      verified: true
    fleet_phase_detail: "configuration copied, fingerprint taken; the data is copied when the service stops"
    fleet_steps: "{{ fleet_steps + ['backed up'] }}"
