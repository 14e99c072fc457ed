---
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Baseline: a typical playbook that follows the vendor's instructions with builtin modules.
- name: Upgrade InfluxDB as most playbooks do
  hosts: all
  gather_facts: false
  become: true
  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ new_package }}"
        dest: "{{ staged }}"
        mode: "0644"

    - name: Stop the service
      ansible.builtin.service:
        name: influxdb
        state: stopped

    - name: Install the package
      ansible.builtin.command:
        cmd: "{{ install }}"
      changed_when: true

    - name: Put the configuration in place
      ansible.builtin.copy:
        src: "{{ new_config }}"
        dest: /etc/influxdb/influxdb.conf
        owner: root
        group: root
        mode: "0644"

    - name: Start the service
      ansible.builtin.service:
        name: influxdb
        state: started
