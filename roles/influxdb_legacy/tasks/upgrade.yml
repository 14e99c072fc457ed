---
- name: Write the upgrade marker
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.begin}

# 0.7 acknowledges a write once it is in the WAL, and stops without applying it. It does so at its next start, but 0.8 never does.
- name: Turn clients away and apply the writes that 0.7 has acknowledged
  when: influxdb_legacy_procedure.applies_wal
  block:
    - name: Copy a single node's unchanging files while clients are still served
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.precopy}

    - name: Restart 0.7 without clients
      block:
        - name: Place the temporary configuration
          dbfleet.upgrade.fleet_step: {step: influxdb_legacy.turn_clients_away}

        # A member sends the writes for the others only to those that are up. It responds after it has applied its WAL.
        - name: Restart one member at a time
          ansible.builtin.include_tasks: restart.yml
          loop: "{{ influxdb_legacy_procedure.members }}"
          loop_control:
            loop_var: __influxdb_legacy_member
          when: __influxdb_legacy_member == inventory_hostname
      always:
        - name: Put the original configuration back for the next start
          dbfleet.upgrade.fleet_step: {step: influxdb_legacy.restore_config}

    - name: Record that the WAL is applied
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.record_wal_applied}

    - name: Require all members to have applied their WAL
      dbfleet.upgrade.fleet_step: {step: fleet.wait_for_cluster}
      vars:
        fleet_step: WAL applied

- name: Stop every node of the cluster
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_legacy_procedure.stops

- name: Change the version
  block:
    - name: Swap the package
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.swap}

    - name: Require that the new version is running
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.require_new_version}
  always:
    - name: Disable automatic rollback within 0.8, if any member serves clients
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.disable_rollback_if_served}
      when: not influxdb_legacy_procedure.migrates

- name: Require all members to run the new version
  dbfleet.upgrade.fleet_step: {step: fleet.wait_for_cluster}
  vars:
    fleet_step: changed

# The new version listens on a temporary port until the shard spaces exist.
- name: Create the shard spaces and admit clients
  when: influxdb_legacy_procedure.migrates
  block:
    - name: Plan the shard spaces on the first node
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.plan_spaces}

    - name: Create the shard spaces, the least specific first
      dbfleet.upgrade.influxdb_shard_space:
        database: "{{ __influxdb_legacy_space.databases }}"
        name: "{{ __influxdb_legacy_space.name | string }}"
        regex: "{{ __influxdb_legacy_space.regex | string }}"
        retention_policy: "{{ __influxdb_legacy_space.retentionPolicy }}"
        shard_duration: "{{ __influxdb_legacy_space.shardDuration }}"
        replication_factor: "{{ __influxdb_legacy_space.replicationFactor }}"
        split: "{{ __influxdb_legacy_space.split }}"
        # Preflight has checked the spaces, and the operator may have accepted its findings. No shard has data yet.
        force: true
        host: "{{ influxdb_legacy_address.host }}"
        port: "{{ influxdb_legacy_address.port }}"
        ssl: "{{ influxdb_legacy_address.ssl }}"
        validate_certs: "{{ influxdb_legacy_validate_certs }}"
        ca_path: "{{ influxdb_legacy_ca_path or omit }}"
        username: "{{ influxdb_legacy_admin_user | string }}"
        timeout: "{{ influxdb_legacy_timeout | int }}"
      loop: "{{ influxdb_legacy_spaces_to_create | default([]) }}"
      loop_control:
        loop_var: __influxdb_legacy_space
        index_var: __influxdb_legacy_position
      register: __influxdb_legacy_previous
      # A loop continues after a failure. The next run would then create the missing space out of order.
      when: __influxdb_legacy_position == 0 or __influxdb_legacy_previous.spaces is defined
      vars:
        __fleet_secret_arguments:
          password: "{{ influxdb_legacy_admin_password | string }}"

    - name: Require the planned spaces in the planned order
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.verify_spaces}

    - name: Require the shard spaces on all members, and disable automatic rollback
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.disable_rollback}

    - name: Restore the original configuration
      dbfleet.upgrade.fleet_step: {step: influxdb_legacy.admit_clients}

    - name: Restart with the original configuration
      ansible.builtin.include_tasks: restart.yml
      when: influxdb_legacy_restarts

- name: Record the downtime, and list the databases to migrate
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.record_downtime}

- name: Migrate the shards of 0.7
  dbfleet.upgrade.influxdb_migrate_data:
    databases: "{{ influxdb_legacy_old_databases }}"
    data_dir: "{{ influxdb_legacy_node.settings.data_dir }}"
    log_file: "{{ influxdb_legacy_node.settings.log_file }}"
    pause: "{{ influxdb_legacy_pause | string }}"
    stall_timeout: "{{ influxdb_legacy_migration_timeout }}"
    # Preflight made these checks before the stop, and the operator may have accepted its findings.
    skip_unmigratable: true
    force: true
    host: "{{ influxdb_legacy_address.host }}"
    port: "{{ influxdb_legacy_address.port }}"
    ssl: "{{ influxdb_legacy_address.ssl }}"
    validate_certs: "{{ influxdb_legacy_validate_certs }}"
    ca_path: "{{ influxdb_legacy_ca_path or omit }}"
    username: "{{ influxdb_legacy_admin_user | string }}"
    timeout: "{{ influxdb_legacy_timeout | int }}"
  register: __influxdb_legacy_migration
  vars:
    __fleet_secret_arguments:
      password: "{{ influxdb_legacy_admin_password | string }}"
  when: influxdb_legacy_procedure.migrates

- name: Record the upgrade result
  dbfleet.upgrade.fleet_step: {step: influxdb_legacy.record_upgraded}
