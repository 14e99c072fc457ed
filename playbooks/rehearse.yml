# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the rehearsal settings
  hosts: "{{ fleet_hosts | default('influxdb') }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  tasks:
    - name: Collect the node's settings
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: settings
      vars:
        fleet_path: influxdb

- name: Read the packages
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts',
    query('ansible.builtin.inventory_hostnames', fleet_hosts | default('influxdb')) + ['localhost']) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Start the run
      ansible.builtin.include_role:
        name: dbfleet.upgrade.influxdb_rehearse
        tasks_from: packages
      run_once: true
      vars:
        influxdb_rehearse_hosts: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default('influxdb')) }}"

# With localhost in the play, the report is written even if every node becomes unreachable.
- name: Try the new InfluxDB version on a snapshot of each node
  hosts: "{{ ['localhost'] + (hostvars['localhost'].fleet_selected_hosts | default([])) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    - name: Rehearse the node
      ansible.builtin.include_role:
        name: dbfleet.upgrade.influxdb_rehearse
      when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts

- name: Report the rehearsal
  hosts: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default('influxdb')) + ['localhost'] }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Report the results
      ansible.builtin.include_role:
        name: dbfleet.upgrade.influxdb_rehearse
        tasks_from: report
      run_once: true
