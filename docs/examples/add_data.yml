# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Needs meta_host and data_host. The data node must be running and empty.
- name: Add a data node to an InfluxDB cluster
  hosts: localhost
  gather_facts: false
  vars:
    address: "{{ data_host }}:{{ rpc_port | default(8088) }}"
  tasks:
    - name: Add the data node
      dbfleet.upgrade.influxdb_cluster_member:
        meta_nodes:
          - host: "{{ meta_host }}"
            port: "{{ meta_port | default(8091) }}"
        username: "{{ admin_user | default(omit) }}"
        password: "{{ admin_password | default(omit) }}"
        address: "{{ address }}"
        data_nodes:
          - address: "{{ address }}"
            host: "{{ data_host }}"
            port: "{{ http_port | default(8086) }}"
