---
# Failures are reported by the callers.
- name: Query the cluster
  dbfleet.upgrade.cloudant_cluster_info:
    nodes: "{{ cloudant_db_node.nodes }}"
    members: "{{ cloudant_db_members | default(omit, true) }}"
    databases: "{{ cloudant_db_databases | default(true) }}"
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_cluster
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
