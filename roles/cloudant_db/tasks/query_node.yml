---
- name: Query the node
  dbfleet.upgrade.cloudant_node_info:
    host: "{{ cloudant_db_endpoint.host }}"
    name: "{{ cloudant_db_names | first | default(omit, true) }}"
    gather: [version, up, name, membership, maintenance, replication, javascript]
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_server
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
