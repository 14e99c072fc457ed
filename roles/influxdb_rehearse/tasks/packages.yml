# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Record the run's hosts and settings
  ansible.builtin.set_fact:
    fleet_run:
      id: "{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ 99999 | random }}"
      direction: upgrade
    fleet_asked_hosts: "{{ influxdb_rehearse_hosts }}"
    fleet_settings: "{{ influxdb_rehearse_hosts | dbfleet.upgrade.fleet('settings', hostvars) }}"

- name: Remove the result of an earlier rehearsal
  ansible.builtin.file:
    path: "{{ fleet_settings.report_dir }}/rehearsal.json"
    state: absent
  when: not (ansible_check_mode or fleet_settings.plan_only | bool)
  vars:
    ansible_become: false

- name: Read the package
  dbfleet.upgrade.fleet_package:
    package: "{{ item.package }}"
    cache_dir: "{{ fleet_settings.cache_dir }}"
    expect_version: "{{ item.version }}"
  loop: "{{ fleet_asked_hosts | dbfleet.upgrade.fleet('packages', hostvars, 'influxdb') }}"
  loop_control:
    label: "{{ item.version or 'rollback' }}"
  register: fleet_packages_read
