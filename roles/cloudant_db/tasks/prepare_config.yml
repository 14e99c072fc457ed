---
# Runs while the node serves: CouchDB reads its ini files only when it starts.
- name: Configure the next start in maintenance mode, with formats that both versions read
  dbfleet.upgrade.cloudant_config:
    state: prepared
    source: "{{ cloudant_db_replaced }}"
    version: "{{ cloudant_db_wanted }}"
    members: "{{ cloudant_db_versions }}"
    etc_dir: "{{ cloudant_db_etc_dir }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __cloudant_db_prepared
