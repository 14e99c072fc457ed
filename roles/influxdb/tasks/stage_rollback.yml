# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# With the old version already back, only its snapshot is left to restore.
- name: Try the old version before the node changes
  when: fleet_kept.unfinished is none
  block:
    - name: Locate the rollback package
      dbfleet.upgrade.node_package:
        name: "{{ influxdb_package }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ fleet_plan_node.from }}"
        dest: "{{ fleet_state_dir }}/stage"
        sources: [cache]
        backup_id: "{{ fleet_plan_node.backup_id }}"
        service: "{{ influxdb_service }}"
      register: __influxdb_old

    - name: Stage the configuration
      ansible.builtin.include_tasks: rollback_config.yml

    - name: Test the old version
      ansible.builtin.include_tasks: test_start.yml
      vars:
        influxdb_next: {version: "{{ fleet_plan_node.from }}", package: "{{ __influxdb_old.path }}"}

    - name: Try the restart
      ansible.builtin.include_tasks: trial_stage.yml
      when: influxdb_tries | bool

    # After an unverified upgrade, what the new version does not serve may be what the rollback must bring back.
    - name: Save the problems that predate the rollback
      dbfleet.upgrade.node_note:
        path: "{{ influxdb_backup_dir }}/checked-rollback.json"
        content: "{{ __influxdb_data.baseline | combine({'files': {}}) | to_json }}"
      when:
        - __influxdb_data.baseline is defined
        - influxdb_node.state.unproved | length == 0
