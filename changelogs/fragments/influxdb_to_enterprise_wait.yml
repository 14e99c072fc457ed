---
bugfixes:
  - influxdb_to_enterprise role - when ``influxdb_to_enterprise_wait`` expires, the run ends with the status ``waiting`` instead of failing.
