---
- name: Remove the maintenance flag from the ini file
  ansible.builtin.blockinfile:
    path: "{{ __cloudant_db_config.files[-1].path }}"
    marker: "{{ cloudant_db_flag_markers[item] }}"
    state: absent
    unsafe_writes: true
  loop: [top, bottom]
  diff: false
  when: cloudant_db_flavour == 'couchdb' and __cloudant_db_config.files is defined
