---
- name: Verify the data
  ansible.builtin.include_tasks: compare_and_mark.yml

- name: Record the comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_comparison }}"

- name: Fail unless the data is verified
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection') }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection') | length > 0
