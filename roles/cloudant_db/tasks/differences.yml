---
- name: Record the differences
  ansible.builtin.set_fact:
    fleet_fingerprint: {level: copies, differences: "{{ cloudant_db_differences | map(attribute='message') }}"}

- name: Keep the baseline for the next run
  ansible.builtin.include_tasks: unverified.yml

- name: Report the differences
  ansible.builtin.fail:
    msg: "{{ cloudant_db_differences | dbfleet.upgrade.cloudant_db('difference_message') }}"
