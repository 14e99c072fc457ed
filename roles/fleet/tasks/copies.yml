---
# Deprecated entry point: use node_copies with its option attempt.
- name: Check whether an earlier attempt used the backup directory
  ansible.builtin.stat:
    path: "{{ fleet_copies.path }}/swap"
  register: __fleet_used

- name: Rename the backup directory of the earlier attempt
  ansible.builtin.command:
    argv: [mv, -T, --, "{{ fleet_copies.path }}", "{{ fleet_copies.path }}~{{ __fleet_run_id }}-{{ fleet_copies.attempt }}"]
  vars:
    __fleet_run_id: "{{ hostvars['localhost'].fleet_run.id | default(now(utc=true, fmt='%Y%m%dT%H%M%SZ')) }}"
  changed_when: true
  when: __fleet_used.stat.exists

- name: Remove the unused backup directory
  ansible.builtin.file:
    path: "{{ fleet_copies.path }}"
    state: absent
  when: not __fleet_used.stat.exists
