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
