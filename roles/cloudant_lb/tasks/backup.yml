---
- name: Copy configuration, unit and environment files
  dbfleet.upgrade.node_copies:
    paths: "{{ (cloudant_lb_config_files + __service.environment_files + __service.unit_files + __service.scripts) | unique }}"
    dest: "{{ cloudant_lb_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if cloudant_lb_node.resume is none and not cloudant_lb_mark else omit }}"
  register: __cloudant_lb_copies
  vars:
    __service: "{{ cloudant_lb_node.service }}"

- name: Record the backup
  ansible.builtin.set_fact:
    fleet_backup:
      kind: files
      path: "{{ cloudant_lb_backup_dir }}"
      bytes: "{{ __cloudant_lb_copies.bytes | int }}"
      files: "{{ __cloudant_lb_copies.files | length }}"
      verified: true
    fleet_phase_detail: "files copied: {{ __cloudant_lb_copies.files | length }}"
