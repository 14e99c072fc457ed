# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the fleet defaults
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: wish
    public: true
    rolespec_validate: false
  vars:
    fleet_path: influxdb

- name: Rehearse the node
  block:
    - name: Inspect the node
      ansible.builtin.import_tasks: detect.yml

    - name: Run the trial
      ansible.builtin.include_tasks: trial.yml
  rescue:
    - name: Record the failure
      ansible.builtin.set_fact:
        fleet_outcome:
          status: "{{ 'failed' if fleet_entered else 'refused' }}"
          reason: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"
