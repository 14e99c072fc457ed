---
# Needs __cloudant_to_new_cluster_state. The caller handles failures.
- name: Query the databases and settings of both clusters
  dbfleet.upgrade.couchdb_info:
    host: "{{ __cloudant_to_new_cluster_server.host }}"
    port: "{{ __cloudant_to_new_cluster_server.port | default(omit) }}"
    ssl: "{{ __cloudant_to_new_cluster_server.ssl | default(omit) }}"
    validate_certs: "{{ __cloudant_to_new_cluster_server.validate_certs | default(omit) }}"
    ca_path: "{{ __cloudant_to_new_cluster_server.ca_path | default(omit, true) }}"
    username: "{{ __cloudant_to_new_cluster_server.username }}"
    password: "{{ __cloudant_to_new_cluster_server.password }}"
    timeout: "{{ __cloudant_to_new_cluster_server.timeout | default(omit) }}"
    details: "{{ __cloudant_to_new_cluster_patterns if item in __cloudant_to_new_cluster_detailed else [] }}"
    migrated: "{{ __cloudant_to_new_cluster_state.databases | list if item == 'target' and item in __cloudant_to_new_cluster_detailed else [] }}"
    since: "{{ __cloudant_to_new_cluster_state | dbfleet.upgrade.cloudant_to_new_cluster('sequences', item) }}"
  loop: [source, target]
  when: __cloudant_to_new_cluster_server.host | length > 0
  register: __cloudant_to_new_cluster_info
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
