---
- name: Check that the playbook runs this role
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}
  run_once: true

- name: Collect the node's settings
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: settings
    public: true

- name: Start the run
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: start
    rolespec_validate: false

- name: Refuse invalid input
  dbfleet.upgrade.fleet_step: {step: backup.begin}
  run_once: true

- name: Back up the node
  ignore_unreachable: true
  block:
    - name: Check a selected node
      when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts
      block:
        - name: Identify the product, and lock the node
          dbfleet.upgrade.fleet_step: {step: backup.connect}

        - name: Detect the installation
          ansible.builtin.include_role:
            name: dbfleet.upgrade.{{ fleet_role }}
            tasks_from: detect
            public: true

        - name: Check the server, its package, the directory and its free space
          dbfleet.upgrade.fleet_step: {step: backup.check}

    # It has no condition, because the first host runs it, even if that is not selected.
    - name: Add up the backups that share a file system
      dbfleet.upgrade.fleet_step: {step: backup.check_shared_space}
      register: __backup_space
      run_once: true

    - name: Write the backup of a selected node
      when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts
      block:
        - name: Copy the files, read them back, and try them
          dbfleet.upgrade.fleet_step: {step: backup.write}

        - name: Write the manifest, if every member of the cluster has its copy
          dbfleet.upgrade.fleet_step: {step: backup.finish}

  rescue:
    - name: Record the failure
      dbfleet.upgrade.fleet_step: {step: backup.record_failure}

  always:
    - name: Unlock the node
      dbfleet.upgrade.fleet_step: {step: backup.unlock}
      when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts

- name: Show the results, and save them as backup.json
  dbfleet.upgrade.fleet_step: {step: backup.report}
  run_once: true

- name: Fail unless the node is backed up
  dbfleet.upgrade.fleet_step: {step: backup.require_success}
