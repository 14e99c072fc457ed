---
- name: Read the node's shards
  dbfleet.upgrade.cloudant_copies_info:
    sole: "{{ not cloudant_db_all_shards | default(false) }}"
    host: "{{ cloudant_db_here.host }}"
    port: "{{ cloudant_db_here.port }}"
    ssl: "{{ cloudant_db_here.ssl }}"
    node_local_host: "{{ cloudant_db_here.node_local_host }}"
    node_local_port: "{{ cloudant_db_here.node_local_port }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    name: "{{ cloudant_db_node.name or omit }}"
  register: __cloudant_db_shards
  failed_when: false
