---
- name: Restore the package's debconf setup
  ansible.builtin.debconf:
    name: "{{ cloudant_db_package }}"
    question: couchdb/mode
    value: "{{ __cloudant_db_debconf.previous['couchdb/mode'] }}"
    vtype: select
  diff: false
  when: __cloudant_db_debconf.previous['couchdb/mode'] | default('') | length > 0
