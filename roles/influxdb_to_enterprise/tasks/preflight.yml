---
- name: Check whether the server can be migrated
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - not fleet_node.moved
  vars:
    __influxdb_to_enterprise_is_serving: "{{ influxdb_node.server is not none and not influxdb_to_enterprise_join }}"
  block:
    - name: List the metadata that the cluster lacks
      ansible.builtin.include_tasks: metadata.yml
      vars:
        influxdb_to_enterprise_dry_run: true
      when: influxdb_to_enterprise_move.data_nodes | length > 0

    - name: Check whether the cluster accepts the password hashes, or has them
      ansible.builtin.include_tasks: users.yml
      vars:
        influxdb_to_enterprise_dry_run: true
      when: __influxdb_to_enterprise_metadata.without_password | default([]) | length > 0
        or __influxdb_to_enterprise_metadata.namesakes | default({}) | length > 0

    - name: Compare the server's service with the cluster's
      ansible.builtin.include_tasks: service.yml
      when: __influxdb_to_enterprise_is_serving

    - name: Check whether influxd-ctl can restore into the cluster
      ansible.builtin.include_tasks: restore.yml
      vars:
        influxdb_to_enterprise_dry_run: true
        __influxdb_to_enterprise_database: "{{ influxdb_to_enterprise_to_restore[0] }}"
      when: influxdb_to_enterprise_to_restore | length > 0

    - name: Check how the shards would travel
      ansible.builtin.include_tasks: transfer.yml
      vars:
        influxdb_to_enterprise_dry_run: true
        __influxdb_to_enterprise_may_fail: true
      when: influxdb_to_enterprise_move.data_nodes | length > 0 and __influxdb_to_enterprise_is_serving

    - name: Record the findings
      ansible.builtin.set_fact:
        fleet_node: "{{ fleet_node | combine({'disk_needed': influxdb_to_enterprise_to_restore
          | map('extract', influxdb_to_enterprise_move.backup_bytes) | max} if influxdb_to_enterprise_to_restore else {}) }}"
        fleet_findings: "{{ influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('against_the_move', __influxdb_to_enterprise_cluster,
          __influxdb_to_enterprise_metadata | default({}), __influxdb_to_enterprise_users | default({}),
          [influxdb_to_enterprise_join.context.address] if influxdb_to_enterprise_join else [],
          __influxdb_to_enterprise_observed if __influxdb_to_enterprise_is_serving else none,
          __influxdb_to_enterprise_restore if influxdb_to_enterprise_influxd_ctl else none,
          __influxdb_to_enterprise_sent | default({}) | combine({'joins': influxdb_to_enterprise_joins})) }}"
      vars:
        __influxdb_to_enterprise_restore:
          databases: "{{ influxdb_to_enterprise_to_restore }}"
          version: "{{ fleet_node.version }}"
          joins: "{{ influxdb_to_enterprise_joins }}"
          dry_run: "{{ __influxdb_to_enterprise_restored | default({}) }}"
        __influxdb_to_enterprise_observed:
          server: "{{ __influxdb_to_enterprise_server_service }}"
          data_nodes: "{{ __influxdb_to_enterprise_services.results }}"
          user: "{{ influxdb_to_enterprise_connection.username }}"
          shared_login: "{{ influxdb_to_enterprise_connection.username if [influxdb_admin_user | default(''), influxdb_admin_password | default('')]
            == [influxdb_to_enterprise_connection.username, influxdb_to_enterprise_connection.password] else '' }}"
          joins: "{{ influxdb_to_enterprise_joins }}"

    - name: Check whether the server can become a data node
      ansible.builtin.include_tasks: join_preflight.yml
      when:
        - influxdb_to_enterprise_joins and not influxdb_to_enterprise_join
        - "'error' not in fleet_findings | map(attribute='severity')"

    - name: Check whether the join can resume
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings | dbfleet.upgrade.influxdb_to_enterprise('resume_findings', influxdb_to_enterprise_join,
          influxdb_to_enterprise_move, influxdb_to_enterprise_replication) }}"
      when: influxdb_to_enterprise_join | length > 0

- name: Check whether the join can be rolled back
  ansible.builtin.include_tasks: preflight_rollback.yml
  when:
    - influxdb_to_enterprise_join | length > 0
    - hostvars['localhost'].fleet_run.direction in (['rollback'] if fleet_node.moved else ['rollback', 'recover'])
