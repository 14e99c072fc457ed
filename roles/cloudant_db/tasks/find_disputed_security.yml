---
# If the replicas agree now, a difference after the restart is a change that this node missed.
- name: Compare _security with the other replicas
  dbfleet.upgrade.cloudant_security_sync:
    nodes: "{{ cloudant_db_node.nodes }}"
    wait: 0
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_security_before
  check_mode: true
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
