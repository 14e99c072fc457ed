---
bugfixes:
  - InfluxDB - the trial could crash a live 1.8 server. Continuous queries and ``influxdb_trial_queries`` now run only on clones, and a slow one refuses no node.
