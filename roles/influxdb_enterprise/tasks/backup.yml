---
- name: Require a healthy cluster and empty hinted handoff queues before the restart
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.require_healthy_cluster}

- name: Record the service and the backup
  dbfleet.upgrade.fleet_step: {step: influxdb_enterprise.record_backup}
