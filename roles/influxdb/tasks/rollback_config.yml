# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Carry back the settings that were made since the upgrade
  dbfleet.upgrade.influxdb_config:
    direction: rollback
    path: "{{ influxdb_node.config_path }}"
    program: "{{ influxdb_binary }}"
    from_version: "{{ fleet_kept.last.target }}"
    to_version: "{{ fleet_kept.last.source }}"
    backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_kept.last.id }}"
    environment: "{{ influxdb_node.environment }}"
    dest: "{{ influxdb_staged_config if fleet_plan_node else omit }}"
  register: __influxdb_merge

- name: Record what happens to the settings
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + __influxdb_merge.findings | reject('in', fleet_findings) | list }}"
    fleet_config: "{{ __influxdb_merge | dbfleet.upgrade.influxdb('config_summary') }}"
