---
# Records or compares the service, as influxdb_enterprise_service_state says. A probe leaves the change unverified.
- name: Record or compare the service
  dbfleet.upgrade.node_service:
    state: "{{ influxdb_enterprise_service_state }}"
    backup_dir: "{{ influxdb_enterprise_backup_dir }}"
    announced: "{{ __influxdb_enterprise_forecast.announced | default([]) }}"
    accept: "{{ fleet_accept }}"
  module_defaults:
    dbfleet.upgrade.node_service: "{{ influxdb_enterprise_observed }}"
  check_mode: "{{ influxdb_enterprise_probes | default(false) }}"
  register: fleet_service
