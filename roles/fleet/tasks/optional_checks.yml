---
- name: Read which backups the cleanup playbook removed
  ansible.builtin.slurp:
    src: "{{ fleet_state_dir }}/cleanup.json"
  register: fleet_cleanup_record
  failed_when: false
  when: __fleet_run.direction == 'rollback'

- name: Report configuration files that a package update would overwrite
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + fleet_unprotected_conffiles | dbfleet.upgrade.fleet('of_conffiles') }}"
  when: fleet_unprotected_conffiles | length > 0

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
  vars:
    __fleet_peers: "{{ fleet_peers if __fleet_run.direction != 'upgrade' or fleet_node.version != fleet_target_version
      or fleet_node.revision is defined else [] }}"

- name: Report busy or unhealthy peers
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + __fleet_peer_findings }}"
