---
- name: Record that the node is back in service
  ansible.builtin.set_fact:
    cloudant_db_returned: "{{ now().timestamp() }}"
    fleet_standing: "{{ 'The node is back in service. Fix the cause and run again.' if fleet_standing else '' }}"

- name: Let the node restart in service
  ansible.builtin.include_tasks: settle_config.yml
  vars:
    cloudant_db_settled: "{{ cloudant_db_wanted }}"

- name: Query the cluster
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    cloudant_db_members: "{{ cloudant_db_record.names }}"

- name: Require a healthy cluster
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_blockers | join('; ') }}"
  when: __cloudant_db_blockers | length > 0
  vars:
    __cloudant_db_blockers: "{{ __cloudant_db_cluster | dbfleet.upgrade.cloudant_db('of_cluster') | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

# Repeated in service, where waiting for clients that are changing _security costs no downtime.
- name: Wait until all replicas have the same _security
  dbfleet.upgrade.cloudant_security_sync:
    nodes: "{{ cloudant_db_node.nodes }}"
    wait: "{{ cloudant_db_maintenance_wait }}"
    port: "{{ cloudant_db_port }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
  register: __cloudant_db_security
  when: __cloudant_db_baseline.replicated
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Fail on differences in views or _security
  ansible.builtin.include_tasks: differences.yml
  vars:
    cloudant_db_differences: "{{ [__cloudant_db_baseline, __cloudant_db_security]
      | map('dbfleet.upgrade.cloudant_db', 'unaccepted', cloudant_db_node, fleet_accept) | flatten }}"
  when: cloudant_db_differences | length > 0

- name: Compare the service again, now with its logins and replications
  ansible.builtin.include_tasks: compare_service.yml
  vars:
    cloudant_db_in_service: true

- name: Record the comparison
  ansible.builtin.set_fact:
    cloudant_db_unverified: false
    fleet_fingerprint: "{{ __cloudant_db_baseline | dbfleet.upgrade.cloudant_db('fingerprint', [__cloudant_db_missed_security, __cloudant_db_security],
      __cloudant_db_cluster, __cloudant_db_pairs | int) }}"
  vars:
    __cloudant_db_pairs: "{{ (__cloudant_db_sync if cloudant_db_has_node_proxy else cloudant_db_compared).pairs.total if __cloudant_db_baseline.replicated
      else 0 }}"

- name: Keep a partial comparison open for the next run
  ansible.builtin.include_tasks: unverified.yml
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

- name: Clear the maintenance state
  ansible.builtin.include_tasks: clear_records.yml
