---
minor_changes:
  - fleet callback - print each error once, in the summary.
  - fleet_report - show hooks, a reached deadline and an unfinished run.
bugfixes:
  - fleet_report - a rollback of InfluxDB Cluster is no longer labelled InfluxDB Enterprise.
