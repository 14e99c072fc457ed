---
- name: Save the migration state
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.save_state}

# A restore needs a database that does not exist yet, so it precedes the metadata.
- name: Restore the databases that the cluster lacks
  when: influxdb_to_enterprise_influxd_ctl | length > 0 and not influxdb_to_enterprise_joins
  block:
    - name: Back up and restore each database
      ansible.builtin.include_tasks: restore.yml
      loop: "{{ influxdb_to_enterprise_restore.databases }}"
      loop_control:
        loop_var: __influxdb_to_enterprise_database
  always:
    - name: Remove the last backup
      ansible.builtin.file:
        path: "{{ fleet_state_dir }}/stage/restore"
        state: absent

- name: Create the databases and users, and check that the data can be copied
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.prepare_cluster}
  when: not influxdb_to_enterprise_joins

- name: Prepare a join that has not begun
  when: influxdb_to_enterprise_joins and not influxdb_to_enterprise_join
  block:
    - name: Stage the data node package and the packages that it replaces
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.stage_packages}

    - name: Stage the data node's configuration
      dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.stage_config}
      no_log: true
