---
- name: Resolve the node's address
  ansible.builtin.include_tasks: resolve_address.yml

- name: Query the node
  ansible.builtin.include_tasks: query_node.yml

- name: Record the members' addresses
  ansible.builtin.set_fact:
    cloudant_db_node:
      name: "{{ __cloudant_db_server.name | default('', true) }}"
      nodes: "{{ cloudant_db_hosts | dbfleet.upgrade.cloudant_db('addresses', hostvars, cloudant_db_port) }}"

- name: Query the cluster
  ansible.builtin.include_tasks: query_cluster.yml
  vars:
    cloudant_db_databases: false

- name: Return the node to service if it is in maintenance mode
  vars:
    cloudant_db_stranded: "{{ __cloudant_db_cluster | dbfleet.upgrade.cloudant_db('stranded', __cloudant_db_server) }}"
  when: cloudant_db_stranded | length > 0
  block:
    - name: Wait until the node has caught up
      ansible.builtin.include_tasks: sync_over_http.yml
      vars:
        cloudant_db_name: "{{ cloudant_db_stranded }}"
      when:
        - "'sync-unproved' not in fleet_accept"
        - cloudant_db_node.nodes | length > 1

    - name: Disable maintenance mode, through a peer if there is one
      dbfleet.upgrade.cloudant_maintenance:
        state: disabled
        host: "{{ (cloudant_db_node.nodes | last).host }}"
        port: "{{ (cloudant_db_node.nodes | last).port }}"
        node: "{{ cloudant_db_stranded }}"
        up: "{{ cloudant_db_node.nodes[0] }}"
        ssl: "{{ cloudant_db_ssl }}"
        validate_certs: "{{ cloudant_db_validate_certs }}"
        ca_path: "{{ cloudant_db_ca_path or omit }}"
        username: "{{ cloudant_db_admin_user or omit }}"
        password: "{{ cloudant_db_admin_password or omit }}"
        timeout: "{{ cloudant_db_timeout }}"
        wait: "{{ cloudant_db_maintenance_wait }}"
      delegate_to: "{{ cloudant_db_delegate }}"
      become: false
      vars:
        ansible_become: false

    - name: Report the recovery
      ansible.builtin.set_fact:
        fleet_unreachable: "{{ __cloudant_db_why }}. It was returned to service through {{ (cloudant_db_node.nodes | last).host }}"
      vars:
        __cloudant_db_why: "{{ fleet_unreachable | regex_replace('[.]$', '') }}"

  rescue:
    - name: Report the failed recovery
      ansible.builtin.set_fact:
        fleet_unreachable: >-
          {{ fleet_unreachable | regex_replace('[.]$', '') }}. It is in maintenance mode and could not be returned to service:
          {{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}
          If you know that it has caught up, add sync-unproved to fleet_accept
