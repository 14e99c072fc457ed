# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Try the change
  vars:
    __influxdb_back: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' }}"
    __influxdb_tried:
      dry: false
      package: "{{ __influxdb_old.path if __influxdb_back else fleet_new_package.path }}"
      damaged: "{{ __influxdb_data.baseline.damaged }}"
      left_by_new: "{{ (influxdb_node | dbfleet.upgrade.influxdb('left_by_new', fleet_plan_node.from, fleet_plan_node.to)) if __influxdb_back else [] }}"
      storage: "{{ (influxdb_node | dbfleet.upgrade.influxdb('storage', fleet_plan_node.from, fleet_plan_node.to)) if __influxdb_back else {} }}"
  block:
    - name: Run the trial
      ansible.builtin.import_tasks: trial.yml

    - name: Remove the trial
      dbfleet.upgrade.influxdb_trial:
        state: absent
        state_dir: "{{ fleet_state_dir }}"
      changed_when: false

    # A shard whose loss is accepted must not fail the verification again.
    - name: Record the result of the trial
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + __influxdb_outcome.findings }}"
        fleet_staged_detail: "{{ [fleet_staged_detail, __influxdb_outcome.detail] | select | join('; ') }}"
        __influxdb_data: "{{ __influxdb_data | combine({'baseline': {'damaged': __influxdb_outcome.lost_shards}}, recursive=true, list_merge='append') }}"
      vars:
        __influxdb_version: "{{ fleet_plan_node.from if __influxdb_back else fleet_plan_node.to }}"
        __influxdb_outcome: "{{ __influxdb_trial | dbfleet.upgrade.influxdb('trial_outcome', __influxdb_version, fleet_accept, influxdb_trial) }}"
