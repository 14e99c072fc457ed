---
- name: Set maintenance mode and wait for peers and load balancers
  dbfleet.upgrade.cloudant_maintenance:
    state: "{{ cloudant_db_state }}"
    host: "{{ cloudant_db_endpoint.host }}"
    port: "{{ cloudant_db_port }}"
    node: "{{ cloudant_db_node.name or omit }}"
    observers: "{{ cloudant_db_node.nodes[1:] }}"
    balancers: "{{ cloudant_db_balancer_list }}"
    server: "{{ [cloudant_db_server, inventory_hostname] | select }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    interval: 0.2
    wait: "{{ cloudant_db_maintenance_wait }}"
  register: __cloudant_db_maintained
  check_mode: "{{ cloudant_db_is_trial }}"
  changed_when: __cloudant_db_maintained is changed and not cloudant_db_is_trial
  failed_when: __cloudant_db_maintained is failed and not cloudant_db_is_trial  # preflight reports it as a finding
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
