---
- name: Check views and unreplicated shards
  dbfleet.upgrade.cloudant_baseline:
    state: "{{ cloudant_db_baseline_state | default('recorded') }}"
    state_dir: "{{ fleet_state_dir }}"
    views: "{{ cloudant_db_flavour == 'couchdb' and cloudant_db_check_views | bool }}"
    name: "{{ cloudant_db_node.name or omit }}"
    host: "{{ cloudant_db_here.host }}"
    port: "{{ cloudant_db_here.port }}"
    ssl: "{{ cloudant_db_here.ssl }}"
    node_local_host: "{{ cloudant_db_here.node_local_host | default(omit) }}"
    node_local_port: "{{ cloudant_db_here.node_local_port | default(omit) }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_baseline
