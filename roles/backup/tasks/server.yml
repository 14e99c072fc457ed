---
- name: Back up the server
  ignore_unreachable: true
  block:
    - name: Lock the node
      dbfleet.upgrade.fleet_step: {step: backup.begin_turn}

    - name: Detect the installation
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect
        public: true

    - name: Check the server, its package, the directory and its free space
      dbfleet.upgrade.fleet_step: {step: backup.check}

    - name: Add up the backups that share a file system
      dbfleet.upgrade.fleet_step: {step: backup.check_shared_space}
      register: __backup_space
      run_once: true

    - name: Copy the files, read them back, and try them
      dbfleet.upgrade.fleet_step: {step: backup.write}
      timeout: 0  # the copy and the trial are limited by their progress

    - name: Write the manifest, if every member of the cluster has its copy
      dbfleet.upgrade.fleet_step: {step: backup.finish}

  rescue:
    - name: Record the failure
      dbfleet.upgrade.fleet_step: {step: backup.record_failure}

  always:
    - name: Unlock the node
      dbfleet.upgrade.fleet_step: {step: backup.end_turn}
