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
  dbfleet.upgrade.fleet_step: {step: restore.begin}
  run_once: true

- name: Restore the node
  when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts
  ignore_unreachable: true
  block:
    - name: List the node's backups
      dbfleet.upgrade.fleet_step: {step: restore.list_backups}

    - name: Choose a backup that every member has, and check its package and the free space
      dbfleet.upgrade.fleet_step: {step: restore.choose}

    - name: Require the same members and the acceptance of the loss, and lock the node
      dbfleet.upgrade.fleet_step: {step: restore.approve}

    - name: Copy the backup beside the current data, and verify its checksums
      dbfleet.upgrade.fleet_step: {step: restore.prepare}
      timeout: 0  # the copy is limited by its progress

    # Hosts with the same item share an include. So no cluster is down while it waits for another.
    - name: Change one cluster at a time, and all single nodes together
      ansible.builtin.include_tasks: change.yml
      loop: "{{ __restore_turns }}"
      loop_control:
        loop_var: __restore_turn

    - name: Rebuild a CouchDB member that was selected without its peers
      when: __restore_is_rebuild and 'prepared' in fleet_steps
      ansible.builtin.include_tasks: rebuild.yml

  rescue:
    - name: Record the refusal
      dbfleet.upgrade.fleet_step: {step: restore.record_failure}

  always:
    - name: Unlock the node
      dbfleet.upgrade.fleet_step: {step: restore.unlock}

- name: Show the results, and save them as restore.json
  dbfleet.upgrade.fleet_step: {step: restore.report}
  run_once: true

- name: Fail unless the node is restored
  dbfleet.upgrade.fleet_step: {step: restore.require_success}
