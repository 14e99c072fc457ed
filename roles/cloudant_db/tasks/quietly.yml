---
# The package's own scripts ask for the network, the cookie and a password at each installation, and set up anew what they are told. Where
# nobody answers, they ask for ever (a cookie that is "monster").
- name: Change the release while the package asks nothing
  block:
    - name: Have the package leave the configuration alone
      ansible.builtin.debconf:
        name: "{{ cloudant_db_package }}"
        question: couchdb/mode
        value: none
        vtype: select
      register: __cloudant_db_answered
      when: fleet_node.package_manager != 'rpm'

    - name: Change the release
      ansible.builtin.include_tasks: "{{ cloudant_db_change }}.yml"

  always:
    - name: Put back what it had been told
      ansible.builtin.debconf:
        name: "{{ cloudant_db_package }}"
        question: couchdb/mode
        value: "{{ __cloudant_db_answered.previous['couchdb/mode'] }}"
        vtype: select
      when: "'couchdb/mode' in (__cloudant_db_answered.previous | default({}))"
