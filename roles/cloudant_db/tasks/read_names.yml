---
- name: Read vm.args on each member
  ansible.builtin.slurp:
    src: "{{ cloudant_db_etc_dir }}/vm.args"
  loop: "{{ cloudant_db_hosts }}"
  register: __cloudant_db_vm_args
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item }}"
  no_log: true
