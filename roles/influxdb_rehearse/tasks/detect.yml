# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Identify the package manager
  ansible.builtin.raw: echo "machine=$(uname -m)"; ! rpm -q --whatprovides rpm >/dev/null 2>&1 || echo packages=rpm
  check_mode: false
  changed_when: false
  register: __influxdb_rehearse_system

- name: Select the node's package
  ansible.builtin.set_fact:
    fleet_packages: "{{ hostvars['localhost'].fleet_packages_read.results
      | dbfleet.upgrade.fleet('packages_of', fleet_wish, __influxdb_rehearse_system.stdout) }}"

- name: Detect InfluxDB
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: detect
    public: true

- name: Read the repository's package for a node that already runs the target
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: read_repository_package
  when:
    - influxdb_node.version == fleet_target_version
    - influxdb_offer.source | default('') == 'repository'

- name: Refuse a node that cannot be rehearsed
  ansible.builtin.fail:
    msg: "{{ __influxdb_rehearse_refusal }}"
  when: __influxdb_rehearse_refusal | length > 0
  vars:
    __influxdb_rehearse_refusal: "{{ influxdb_node | dbfleet.upgrade.influxdb('trial_refusal', fleet_target_version, influxdb_offer) }}"
