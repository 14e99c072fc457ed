---
- name: Require that the cluster responds, and that a joined server is a running member
  dbfleet.upgrade.fleet_step: {step: influxdb_to_enterprise.verify}
