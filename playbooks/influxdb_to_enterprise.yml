---
- name: Migrate InfluxDB OSS servers into a cluster
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: influxdb
    fleet_path: influxdb_to_enterprise
