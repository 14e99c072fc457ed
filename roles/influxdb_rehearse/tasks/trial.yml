# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Lock the node
  dbfleet.upgrade.node_lock:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ __influxdb_rehearse_id }}"
    target: "{{ fleet_target_version }}"
    path: influxdb_rehearse
    break_lock: "{{ fleet_break_lock | bool }}"
  check_mode: "{{ __influxdb_rehearse_dry }}"

- name: Run the trial and remove it
  check_mode: "{{ __influxdb_rehearse_dry }}"
  block:
    - name: Remove an interrupted trial
      dbfleet.upgrade.influxdb_trial:
        state: absent
        state_dir: "{{ fleet_state_dir }}"

    - name: Check free memory and disk space
      ansible.builtin.include_role:
        name: dbfleet.upgrade.influxdb
        tasks_from: trial
        rolespec_validate: false
      vars:
        __influxdb_tried:
          dry: true
          rehearsal: true
          memory_limit: "{{ influxdb_rehearse_memory_limit }}"

    - name: Refuse a node that lacks them
      ansible.builtin.fail:
        msg: "{{ __influxdb_trial.msg }}"
      when: __influxdb_trial.memory_limit_bytes is not defined

    - name: Stage the package
      dbfleet.upgrade.node_package:
        name: "{{ influxdb_package }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ fleet_target_version }}"
        dest: "{{ fleet_state_dir }}/trial"
        src: "{{ fleet_packages.new.path | default(omit) }}"
        sources: [repository]
        sha256: "{{ influxdb_offer.sha256 | default(omit, true) }}"
      register: __influxdb_rehearse_package

    - name: Merge the configuration
      dbfleet.upgrade.influxdb_config:
        path: "{{ influxdb_node.config_path }}"
        program: "{{ influxdb_binary }}"
        method: "{{ influxdb_config_method }}"
        packaged: "{{ influxdb_offer.conffiles[influxdb_packaged_config] }}"
        from_version: "{{ influxdb_node.version }}"
        to_version: "{{ fleet_target_version }}"
        environment: "{{ influxdb_node.environment }}"
        dest: "{{ fleet_state_dir }}/trial/influxdb.conf"

    - name: Record that the trial begins
      ansible.builtin.set_fact:
        fleet_entered: true

    - name: Start the new version on a snapshot and verify it
      ansible.builtin.include_role:
        name: dbfleet.upgrade.influxdb
        tasks_from: trial
        rolespec_validate: false
      vars:
        __influxdb_tried:
          dry: "{{ __influxdb_rehearse_dry | bool }}"
          rehearsal: true
          package: "{{ __influxdb_rehearse_package.path }}"
          config: "{{ fleet_state_dir }}/trial/influxdb.conf"
          memory_limit: "{{ influxdb_rehearse_memory_limit }}"

    - name: Record the result
      ansible.builtin.set_fact:
        fleet_outcome: "{{ __influxdb_trial | dbfleet.upgrade.influxdb('trial_outcome', fleet_target_version, fleet_accept) }}"
  always:
    - name: Remove the trial
      dbfleet.upgrade.influxdb_trial:
        state: absent
        state_dir: "{{ fleet_state_dir }}"

    - name: Unlock the node
      dbfleet.upgrade.node_lock:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __influxdb_rehearse_id }}"
        state: free
      when: not __influxdb_rehearse_dry | bool
