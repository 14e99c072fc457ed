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
  module_defaults:
    dbfleet.upgrade.influxdb_trial:
      state_dir: "{{ fleet_state_dir }}"
      run_id: "{{ __influxdb_rehearse_id }}"
      meta_dir: "{{ influxdb_node.settings.meta_dir }}"
      data_dir: "{{ influxdb_node.settings.data_dir }}"
      wal_dir: "{{ influxdb_node.settings.wal_dir }}"
      user: "{{ influxdb_node.service.user }}"
      process: "{{ influxdb_node.service.pid or 0 }}"
      memory_limit: "{{ influxdb_rehearse_memory_limit }}"
      package_bytes: "{{ (influxdb_offer.size | default(0) | int) + (influxdb_offer.installed_size | default(0) | int) }}"
      reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  block:
    - name: Remove an interrupted trial
      dbfleet.upgrade.influxdb_trial:
        state: absent

    - name: Check free memory and disk space
      dbfleet.upgrade.influxdb_trial:
        state: completed
      check_mode: true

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
        packaged: "{{ influxdb_offer.conffiles[influxdb_packaged_config] }}"
        from_version: "{{ influxdb_node.version }}"
        to_version: "{{ fleet_target_version }}"
        environment: "{{ influxdb_node.environment }}"
        dest: "{{ fleet_state_dir }}/trial/influxdb.conf"

    - name: Record that the trial begins
      ansible.builtin.set_fact:
        fleet_entered: true

    - name: Start the new version on a snapshot and verify it
      dbfleet.upgrade.influxdb_trial:
        package: "{{ __influxdb_rehearse_package.path }}"
        program: "{{ influxdb_binary }}"
        config: "{{ fleet_state_dir }}/trial/influxdb.conf"
        service: "{{ influxdb_service }}"
        environment_files: "{{ influxdb_node.service.environment_files }}"
        url: "{{ influxdb_node | dbfleet.upgrade.influxdb('local_url') }}"
        certificate: "{{ influxdb_node.settings.http.certificate if influxdb_node.settings.http.https else omit }}"
        username: "{{ influxdb_admin_user or omit }}"
        password: "{{ influxdb_admin_password or omit }}"
        timeout: "{{ influxdb_timeout }}"
        ready_timeout: "{{ influxdb_ready_timeout }}"
        level: "{{ fleet_verify_level }}"
        accept_damage: "{{ 'data-damaged' in fleet_accept }}"
      register: __influxdb_rehearse_trial

    - name: Record the result
      ansible.builtin.set_fact:
        fleet_outcome: "{{ __influxdb_rehearse_trial | dbfleet.upgrade.influxdb('trial_outcome', fleet_target_version, fleet_accept) }}"
  always:
    - name: Remove the trial
      dbfleet.upgrade.influxdb_trial:
        state: absent

    - name: Unlock the node
      dbfleet.upgrade.node_lock:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __influxdb_rehearse_id }}"
        state: free
      when: not __influxdb_rehearse_dry | bool
