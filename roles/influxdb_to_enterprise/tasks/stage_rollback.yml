---
- name: Stage the server's configuration, and test that the OSS server starts with it
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.test_server_start}
