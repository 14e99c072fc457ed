---
# Erlang nodes take a few seconds to connect. One that stays isolated has a different cookie or name than before.
- name: Wait until the node has rejoined the cluster
  dbfleet.upgrade.cloudant_cluster_info:
    nodes: "{{ cloudant_db_node.nodes }}"
    members: "{{ cloudant_db_record.names }}"
    databases: false
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_members
  until: __cloudant_db_members | dbfleet.upgrade.cloudant_db('rejoin_errors', cloudant_db_wanted) | length == 0
  retries: 30
  delay: 1
  failed_when: false
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Require the expected version, maintenance mode and membership
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_members | dbfleet.upgrade.cloudant_db('rejoin_errors', cloudant_db_wanted) | join('; ') }}"
  when: __cloudant_db_members | dbfleet.upgrade.cloudant_db('rejoin_errors', cloudant_db_wanted) | length > 0

- name: Compare the node with its baseline
  ansible.builtin.include_tasks: baseline.yml
  vars:
    cloudant_db_baseline_state: compared

# After a rollback, changed views are reported only once the node serves again.
- name: Fail on differences from the baseline
  ansible.builtin.include_tasks: differences.yml
  vars:
    cloudant_db_differences: "{{ __cloudant_db_baseline | dbfleet.upgrade.cloudant_db('unaccepted', cloudant_db_node, fleet_accept) }}"
  when:
    - cloudant_db_differences | length > 0
    - cloudant_db_upgrading or cloudant_db_differences | rejectattr('id', 'eq', 'views-changed') | length > 0

- name: Compare the service before clients reach it
  ansible.builtin.include_tasks: compare_service.yml

- name: Wait until the node has caught up
  ansible.builtin.include_tasks: "sync_{{ 'over_http' if cloudant_db_has_node_proxy else 'on_nodes' }}.yml"
  vars:
    cloudant_db_name: "{{ __cloudant_db_members.nodes[0].name }}"
  when: __cloudant_db_baseline.replicated

- name: Apply the _security changes that the node missed
  dbfleet.upgrade.cloudant_security_sync:
    nodes: "{{ cloudant_db_node.nodes }}"
    disputed: "{{ __cloudant_db_disputed }}"
    wait: 0
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_missed_security
  when: __cloudant_db_baseline.replicated and __cloudant_db_members.nodes[0].api_version is version('3', '>=')
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Disable maintenance mode
  ansible.builtin.include_tasks: "maintenance_{{ cloudant_db_flavour }}.yml"
  vars:
    cloudant_db_state: disabled

- name: Verify the cluster
  ansible.builtin.include_tasks: verify_cluster.yml
