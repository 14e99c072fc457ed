# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide whether the trial can run
  vars:
    __influxdb_tried: {dry: true}
    __influxdb_version: "{{ fleet_target_version if hostvars['localhost'].fleet_run.direction == 'upgrade' else fleet_kept.last.source }}"
    __influxdb_refusal: "{{ influxdb_node | dbfleet.upgrade.influxdb('trial_refusal', __influxdb_version, {}, influxdb_trial) }}"
  block:
    - name: Check the node's resources
      ansible.builtin.import_tasks: trial.yml
      when: __influxdb_refusal | length == 0

    - name: Record whether the trial will run
      ansible.builtin.set_fact:
        influxdb_tries: "{{ __influxdb_outcome.status == 'ready' }}"
        fleet_findings: "{{ fleet_findings + __influxdb_outcome.findings }}"
      vars:
        __influxdb_result: "{{ {'msg': __influxdb_refusal, 'reason': 'unsupported'} if __influxdb_refusal else __influxdb_trial }}"
        __influxdb_outcome: "{{ __influxdb_result | dbfleet.upgrade.influxdb('trial_outcome', __influxdb_version, fleet_accept, influxdb_trial) }}"
