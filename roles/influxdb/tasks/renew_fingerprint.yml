---
# After an upgrade without a verdict, the first fingerprint stays: a new one would hide what the upgrade lost.
- name: Find the verdict of the upgrade
  ansible.builtin.find:
    paths: "{{ influxdb_backup_dir }}"
    patterns: [proved.json, accepted.json]
  register: __influxdb_verdicts

- name: Replace the fingerprint if the new version can be queried
  when:
    - __influxdb_verdicts.matched > 0
    - not fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft')
    - influxdb_renews_fingerprint | default(true)
  block:
    - name: Take the fingerprint before the rollback
      ansible.builtin.include_tasks: fingerprint.yml
      vars:
        influxdb_baseline: {}
        influxdb_query_level: "{{ 'metadata' if influxdb_uses_snapshot else fleet_verify_level }}"

    - name: Save the fingerprint before the rollback
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_backup_dir }}/fingerprint.json"
        content: "{{ __influxdb_fingerprint.fingerprint | to_json }}"
  rescue:
    - name: Keep the fingerprint from before the upgrade
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + [ansible_failed_result | dbfleet.upgrade.fleet('reason') | dbfleet.upgrade.influxdb('stale_baseline')] }}"

# With snapshots, node_swap sets the verdict aside.
- name: Withdraw the verdict of the upgrade
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ __influxdb_verdicts.files | map(attribute='path') }}"
  when: not influxdb_uses_snapshot
