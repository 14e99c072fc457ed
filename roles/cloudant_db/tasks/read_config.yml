---
- name: Read the configuration
  dbfleet.upgrade.cloudant_config_info:
    etc_dir: "{{ cloudant_db_etc_dir }}"
    version: "{{ cloudant_db_node.running }}"
  register: __cloudant_db_config
  no_log: true
