---
- name: Compare the data with the baseline
  ansible.builtin.include_tasks: comparison.yml

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_comparison }}"

- name: Fail unless the data is verified
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection') }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection') | length > 0

- name: Mark the change as verified on the node
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_backup_dir }}/proved.json"
    content: "{{ fleet_fingerprint | to_json }}"
