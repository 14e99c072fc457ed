---
- name: Remove the settings that the node no longer needs
  dbfleet.upgrade.cloudant_config:
    state: settled
    version: "{{ cloudant_db_settled }}"
    etc_dir: "{{ cloudant_db_etc_dir }}"
    state_dir: "{{ fleet_state_dir }}"
  when: cloudant_db_flavour == 'couchdb'
