---
- name: Inspect the server
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: detect
    rolespec_validate: false
    public: true

- name: Query the cluster, and read the state of the migration
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.detect}
