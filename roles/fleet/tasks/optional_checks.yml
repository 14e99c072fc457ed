---
# A syntax error or an unknown module in an included file ends the whole playbook, so it has to surface before any change.
- name: Parse the hooks without running them
  ansible.builtin.include_tasks:
    file: "{{ __fleet_hook_file }}"
    apply:
      when: false
  loop: "{{ fleet_hook_files.values() | unique }}"
  loop_control:
    loop_var: __fleet_hook_file

- name: Check the cluster members outside this run
  ansible.builtin.include_tasks: peers.yml
  when: fleet_peers | length > 0

- name: Run the preflight hook
  ansible.builtin.include_tasks: hook_preflight.yml
  when: fleet_preflight_tasks | length > 0

- name: Check the full backup
  ansible.builtin.include_tasks: full_backup_check.yml
  when: __fleet_backs_up
