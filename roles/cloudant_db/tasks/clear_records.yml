---
- name: Remove the baseline and the maintenance record
  ansible.builtin.file:
    path: "{{ fleet_state_dir }}/{{ item }}"
    state: absent
  loop: [maintenance_views.jsonl, maintenance_copies.json, maintenance.json]
  when: not cloudant_db_unverified
