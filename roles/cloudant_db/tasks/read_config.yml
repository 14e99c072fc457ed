---
- name: Read the configuration
  dbfleet.upgrade.cloudant_config_info:
    etc_dir: "{{ cloudant_db_etc_dir }}"
  register: __cloudant_db_config
  no_log: true

- name: Record the local address
  ansible.builtin.set_fact:
    cloudant_db_here: "{{ __cloudant_db_config.files | dbfleet.upgrade.cloudant_db('listens_at') }}"
