# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Sets fleet_service. influxdb_service_state is the state of node_service.
- name: Inspect the settings, ports, access and background work
  dbfleet.upgrade.node_service:
    state: "{{ influxdb_service_state }}"
    product: influxdb
    service: "{{ influxdb_service }}"
    program: "{{ influxdb_binary }}"
    config: "{{ influxdb_node.config_path }}"
    url: "{{ influxdb_node | dbfleet.upgrade.influxdb('local_url') }}"
    certificate: "{{ influxdb_node.settings.http.certificate if influxdb_node.settings.http.https else omit }}"
    username: "{{ influxdb_admin_user or omit }}"
    password: "{{ influxdb_admin_password or omit }}"
    timeout: "{{ influxdb_timeout }}"
    backup_dir: "{{ influxdb_backup_dir }}"
    target: "{{ influxdb_service_target | default({'config': influxdb_staged_config}) }}"
    announced: "{{ __influxdb_merge.announced if influxdb_service_state == 'predicted' else influxdb_announced }}"
    accept: "{{ fleet_accept }}"
  register: fleet_service
