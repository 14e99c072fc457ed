---
# influxdb_enterprise_next is the staged package that is to run.
- name: Predict how the service changes
  dbfleet.upgrade.node_service:
    state: predicted
    target:
      version: "{{ influxdb_enterprise_next.version }}"
      package: "{{ influxdb_enterprise_next.path }}"
  module_defaults:
    dbfleet.upgrade.node_service: "{{ influxdb_enterprise_observed }}"
  register: __influxdb_enterprise_forecast

- name: Record the findings about the service
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + __influxdb_enterprise_forecast.findings }}"
