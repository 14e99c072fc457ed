---
- name: Validate fleet_accept
  dbfleet.upgrade.fleet_step: {step: fleet.check_accept}
  any_errors_fatal: true

- name: Start the run
  dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.begin}
  register: __influxdb_rebalance_run
  run_once: true

- name: Rebalance while the nodes are locked
  block:
    - name: Lock the node
      dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.lock}
      register: __influxdb_rebalance_locked
      changed_when: false  # the lock ends with this run

    - name: Read the locks of the members outside this run
      dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.read_outside_lock}
      delegate_to: "{{ item.name }}"
      loop: "{{ __influxdb_rebalance_locked.outside }}"
      loop_control:
        label: "{{ item.name }}"
      register: __influxdb_rebalance_outside_locks
      failed_when: false
      ignore_unreachable: true

    - name: Measure free disk space
      ansible.builtin.command:
        argv: [df, -P, -k, "{{ influxdb_rebalance_data_dir }}"]
      register: influxdb_rebalance_disk
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Plan the rebalance, on the first host of each cluster
      dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.plan}

    - name: Rebalance each cluster once
      when: influxdb_rebalance_summary | length > 0
      block:
        - name: Show the plan
          ansible.builtin.debug:
            msg: "{{ influxdb_rebalance_summary }}"

        - name: Copy and compare the shards
          dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.apply}
          when: not ansible_check_mode

        - name: Show the remaining steps
          ansible.builtin.debug:
            msg: "{{ influxdb_rebalance_summary }}"
          when: not ansible_check_mode

        - name: Require disk space for every replica
          dbfleet.upgrade.fleet_step: {step: influxdb_rebalance.require_disk_space}

  always:
    - name: Unlock the node
      dbfleet.upgrade.fleet_step: {step: fleet.unlock}
      changed_when: false
