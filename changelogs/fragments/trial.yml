---
minor_changes:
  - The trial of InfluxDB takes less time, and less of the live server's CPU, for a large shard that has changed recently.
    Of the fields that have the same timestamps, it counts only one.
bugfixes:
  - influxdb_rehearsal - a missing ``staged_config`` is an error that names the file.
  - influxdb_rebalance - a run with nothing to do no longer reports its locks as changes.
