---
- name: Prepare the configuration
  ansible.builtin.include_tasks: prepare_config.yml

# Otherwise the package's scripts reconfigure the node, or prompt forever for a cookie.
- name: Disable the package's debconf setup
  ansible.builtin.debconf:
    name: "{{ cloudant_db_package }}"
    question: couchdb/mode
    value: none
    vtype: select
  register: __cloudant_db_debconf
  diff: false
  when: fleet_node.package_manager != 'rpm'
