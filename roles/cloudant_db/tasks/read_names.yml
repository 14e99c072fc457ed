---
- name: Read vm.args on each member
  ansible.builtin.slurp:
    src: "{{ cloudant_db_etc_dir }}/vm.args"
  loop: "{{ cloudant_db_hosts }}"
  register: __cloudant_db_started
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item }}"
  no_log: true

- name: Record the Erlang names
  ansible.builtin.set_fact:
    cloudant_db_names: "{{ __cloudant_db_started.results | dbfleet.upgrade.cloudant_db('erlang_names', __cloudant_db_change) }}"
  vars:
    __cloudant_db_change: "{{ __cloudant_db_info.files[cloudant_db_note] | dbfleet.upgrade.cloudant_db('read_note') }}"
