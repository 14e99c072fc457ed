# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shared by upgrade, rollback and rehearse. __influxdb_tried has dry, and the options that differ between them.
- name: "{{ 'Check memory and disk space for the trial' if __influxdb_tried.dry else 'Try the restart on a clone, and compare it with the live server' }}"
  dbfleet.upgrade.influxdb_trial:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ hostvars['localhost'].fleet_run.id }}-{{ inventory_hostname }}"
    meta_dir: "{{ influxdb_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_node.settings.wal_dir }}"
    package: "{{ __influxdb_tried.package | default(omit) }}"
    package_bytes: "{{ (influxdb_offer.size | default(0) | int) + (influxdb_offer.installed_size | default(0) | int) }}"
    program: "{{ influxdb_binary }}"
    config: "{{ __influxdb_tried.config | default(influxdb_staged_config) }}"
    service: "{{ influxdb_service }}"
    user: "{{ influxdb_node.service.user }}"
    environment_files: "{{ influxdb_node.service.environment_files }}"
    process: "{{ influxdb_node.service.pid or 0 }}"
    url: "{{ influxdb_node | dbfleet.upgrade.influxdb('local_url') }}"
    certificate: "{{ influxdb_node.settings.http.certificate if influxdb_node.settings.http.https else omit }}"
    username: "{{ influxdb_admin_user or omit }}"
    password: "{{ influxdb_admin_password or omit }}"
    timeout: "{{ influxdb_timeout }}"
    ready_timeout: "{{ influxdb_ready_timeout }}"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
    workers: "{{ fleet_workers }}"
    bandwidth: "{{ fleet_bandwidth }}"
    level: "{{ fleet_verify_level }}"
    accept_damage: "{{ 'data-damaged' in fleet_accept }}"
    memory_limit: "{{ __influxdb_tried.memory_limit | default(0) }}"
    force: "{{ influxdb_trial == 'always' }}"
    # A rehearsal has no preflight, and stages its package in the trial's directory.
    verify_files: "{{ __influxdb_tried.rehearsal | default(false) }}"
    replace: "{{ not __influxdb_tried.rehearsal | default(false) }}"
    exclude: "{{ __influxdb_tried.damaged | default([]) }}"
    left_by_new: "{{ __influxdb_tried.left_by_new | default([]) }}"
    storage: "{{ __influxdb_tried.storage | default(omit, true) }}"
  check_mode: "{{ __influxdb_tried.dry }}"
  failed_when: false
  register: __influxdb_trial
