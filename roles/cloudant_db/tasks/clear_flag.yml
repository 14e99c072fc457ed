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

# CouchDB updates only the first occurrence, which was in the removed block.
- name: Reset a flag that an interrupted run left elsewhere in the file
  ansible.builtin.replace:
    path: "{{ __cloudant_db_config.files[-1].path }}"
    regexp: '^(maintenance_mode *= *)(true|nolb)\b'
    replace: '\1false'
    unsafe_writes: true
  diff: false
  when: cloudant_db_flavour == 'couchdb' and __cloudant_db_config.files is defined and cloudant_db_node.resume | length > 0
