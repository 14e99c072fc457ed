---
minor_changes:
  - influxdb_enterprise, influxdb_legacy, cloudant_lb - the service is compared after every upgrade and rollback.
  - influxdb_enterprise, cloudant_lb - a requested rollback first checks the current configuration with the old binary.
  - influxdb_legacy - the plan names input ports that the other version opens differently, and the users that a rollback restores.
bugfixes:
  - influxdb_enterprise, influxdb_legacy, cloudant_lb - a change that is interrupted between the restart and its verification is resumed.
  - influxdb_legacy - an edit of the configuration no longer hides the ``writes-since`` blocker, and a resumed upgrade no longer overwrites it.
  - cloudant_lb - an edit of the configuration after staging is no longer overwritten.
