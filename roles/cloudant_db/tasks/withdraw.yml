---
# These tasks do not fail, because that would hide the reason for the withdrawal.
- name: Enable maintenance mode again
  dbfleet.upgrade.cloudant_maintenance:
    state: enabled
    host: "{{ cloudant_db_endpoint.host }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    <<: &node
      port: "{{ cloudant_db_endpoint.port }}"
      node: "{{ cloudant_db_node.name or omit }}"
      ssl: "{{ cloudant_db_ssl }}"
      validate_certs: "{{ cloudant_db_validate_certs }}"
      ca_path: "{{ cloudant_db_ca_path or omit }}"
      timeout: "{{ cloudant_db_timeout }}"
      wait: "{{ cloudant_db_maintenance_wait }}"
  no_log: true  # display_args_to_stdout would show the password
  when: cloudant_db_flavour == 'couchdb'
  register: __cloudant_db_withdrawal
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Enable maintenance mode again with CAST
  dbfleet.upgrade.cloudant_maintenance:
    state: enabled
    via: cast
    <<: *node
  when: cloudant_db_flavour == 'cloudant'
  register: __cloudant_db_cast_withdrawal
  failed_when: false

- name: Record whether the node is out of service
  dbfleet.upgrade.fleet_step: {step: cloudant_db.record_withdrawal}
