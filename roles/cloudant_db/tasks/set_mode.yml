---
# Waits for neither peers nor load balancers.
- name: Set the mode of the CouchDB node
  dbfleet.upgrade.cloudant_maintenance:
    state: "{{ __cloudant_db_mode }}"
    host: "{{ cloudant_db_endpoint.host }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    port: "{{ cloudant_db_endpoint.port }}"
    node: "{{ cloudant_db_node.name or omit }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    wait: "{{ cloudant_db_maintenance_wait }}"
  no_log: true  # display_args_to_stdout would show the password
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
