---
- name: Wait for internal replication
  dbfleet.upgrade.cloudant_sync:
    nodes: "{{ cloudant_db_node.nodes }}"
    node: "{{ cloudant_db_name }}"
    interval: 0.5
    stall_timeout: "{{ cloudant_db_sync_limit }}"
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_sync
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
