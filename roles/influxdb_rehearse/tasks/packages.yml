# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the settings and read the packages
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: start
    rolespec_validate: false
  vars:
    fleet_path: influxdb
    fleet_group: "{{ influxdb_rehearse_hosts | join(',') or 'influxdb' }}"

- name: Remove the result of an earlier rehearsal
  ansible.builtin.file:
    path: "{{ hostvars['localhost'].fleet_settings.report_dir }}/rehearsal.json"
    state: absent
  when: not (ansible_check_mode or hostvars['localhost'].fleet_settings.plan_only | bool)
  run_once: true
  delegate_to: localhost
  vars:
    ansible_become: false

- name: Refuse invalid input
  ansible.builtin.fail:
    msg: "{{ hostvars['localhost'].fleet_input_error }}"
  when: hostvars['localhost'].fleet_input_error | length > 0
  run_once: true
