# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Tries influxdb_next, the version and package that are to run, with the staged configuration.
- name: Test that the version starts with the configuration
  dbfleet.upgrade.influxdb_rehearsal:
    package: "{{ influxdb_next.package }}"
    program: "{{ influxdb_binary }}"
    staged_config: "{{ influxdb_staged_config }}"
    service: "{{ influxdb_service }}"
    user: "{{ influxdb_node.service.user }}"
    environment_files: "{{ influxdb_node.service.environment_files }}"
  register: __influxdb_start
  when: not influxdb_next.version | dbfleet.upgrade.influxdb('has_raft')

- name: Fail if the test start failed or reported deprecated settings
  ansible.builtin.fail:
    msg: >-
      {{ influxdb_next.version }} does not start with this node's configuration (tested on empty directories): {{ __influxdb_error }}.
      What to do: fix this error and run again.
  when: not __influxdb_start.starts | default(true) or (__influxdb_error | length > 0 and hostvars['localhost'].fleet_run.direction == 'upgrade')
  vars:
    __influxdb_error: "{{ __influxdb_start | dbfleet.upgrade.influxdb('rehearsed') }}"

- name: Predict the service under that version
  when: influxdb_node.server is not none
  block:
    - name: Compare it with the running service
      ansible.builtin.import_tasks: service.yml
      vars:
        influxdb_service_state: predicted
        influxdb_service_target: "{{ influxdb_next | combine({'config': influxdb_staged_config}) }}"

    - name: Announce what changes
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + fleet_service.findings }}"
        fleet_staged_detail: "{{ ([fleet_staged_detail] + fleet_service.findings | map(attribute='message') | list) | select | join('. ') }}"
        influxdb_announced: "{{ fleet_service.announced }}"
