# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the results
  run_once: true
  ansible.builtin.set_fact:
    influxdb_rehearse_report: "{{ hostvars['localhost'].fleet_asked_hosts
      | dbfleet.upgrade.influxdb('trial_report', hostvars, hostvars['localhost'].fleet_run.id) }}"

- name: Show the results
  run_once: true
  ansible.builtin.debug:
    msg: "{{ influxdb_rehearse_report | dbfleet.upgrade.influxdb('trial_lines') }}"

- name: Save the results as rehearsal.json
  run_once: true
  when: not (ansible_check_mode or hostvars['localhost'].fleet_settings.plan_only | bool)
  delegate_to: localhost
  vars:
    ansible_become: false
  block:
    - name: Create the report directory
      ansible.builtin.file:
        path: "{{ hostvars['localhost'].fleet_settings.report_dir }}"
        state: directory
        mode: u+rwx

    - name: Write rehearsal.json
      ansible.builtin.copy:
        content: "{{ influxdb_rehearse_report | to_nice_json }}\n"
        dest: "{{ hostvars['localhost'].fleet_settings.report_dir }}/rehearsal.json"
        mode: u+rw

- name: Fail unless every node passed
  run_once: true
  ansible.builtin.fail:
    msg: "The rehearsal did not pass on {{ influxdb_rehearse_report.failed | join(', ') }}. Production was not changed."
  when: influxdb_rehearse_report.failed | length > 0
