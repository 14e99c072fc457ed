---
# In a large fleet the look at the node may be hours ago.
- name: Take everything anew
  when: influxdb_legacy_anew
  block:
    - name: Ask the server what it holds now
      ansible.builtin.include_tasks: ask.yml

    - name: Fail unless it answers
      ansible.builtin.include_tasks: answered.yml
      vars:
        influxdb_legacy_wanted: "{{ fleet_plan_node.from }}"

- name: Copy the configuration and the scripts of the service
  dbfleet.upgrade.node_copies:
    paths: "{{ [influxdb_legacy_config_path] + influxdb_legacy_node.service.unit_files + influxdb_legacy_node.service.environment_files }}"
    dest: "{{ influxdb_legacy_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if influxdb_legacy_anew else omit }}"
  register: __influxdb_legacy_copies

- name: Take the fingerprint of the cluster
  when: influxdb_legacy_anew
  block:
    - name: Take the fingerprint
      ansible.builtin.include_tasks: fingerprint.yml
      vars:
        influxdb_legacy_baseline: {}
      when: inventory_hostname == influxdb_legacy_first

    - name: Fail where the first node of the cluster has none
      ansible.builtin.fail:
        msg: "{{ influxdb_legacy_first }} could not take the fingerprint of the cluster's data"
      when: hostvars[influxdb_legacy_first].influxdb_legacy_print | length == 0

    - name: Require a complete or accepted fingerprint before any change
      ansible.builtin.fail:
        msg: "{{ __influxdb_legacy_gaps | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
      when:
        - __influxdb_legacy_gaps.skipped | length > 0
        - __influxdb_legacy_gaps | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0
      vars:
        __influxdb_legacy_gaps:
          skipped: "{{ hostvars[influxdb_legacy_first].influxdb_legacy_print.skipped }}"

    # Every node has it, so that any of them can be compared later.
    - name: Keep the fingerprint
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_legacy_backup_dir }}/fingerprint.json"
        content: "{{ hostvars[influxdb_legacy_first].influxdb_legacy_print | to_json }}"

    - name: Keep which nodes change together
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_legacy_backup_dir }}/cluster.json"
        content: "{{ {'nodes': influxdb_legacy_turn} | to_json }}"

- name: Note what was kept
  ansible.builtin.set_fact:
    fleet_backup:
      kind: "{{ 'folders, copied while the service is stopped' if influxdb_legacy_backup == 'copy' else 'raft and wal, without shards' }}"
      path: "{{ influxdb_legacy_backup_dir }}"
      bytes: "{{ __influxdb_legacy_copies.bytes | int }}"
      files: "{{ __influxdb_legacy_copies.files | length }}"
      verified: true
    fleet_phase_detail: "{{ __influxdb_legacy_copies.files | length }} files copied, fingerprint taken; the folders follow when the service is stopped"

- name: Say how far the node is
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['backed up'] }}"
