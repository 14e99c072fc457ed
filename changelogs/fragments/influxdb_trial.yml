---
minor_changes:
  - influxdb role - an upgrade or requested rollback first starts the version on a clone of the data and compares it with the live server.
    A loss refuses the node (``trial-loss``). ``influxdb_trial`` forces or skips the trial; ``rehearse`` makes the same comparison.
  - influxdb role - the preflight names missing WAL segments, damaged tsi1 logs, linked databases and policies, fields that are stored in two
    types, and TLS files that 1.12.3 refuses. A requested rollback checks the data too.
  - influxdb, influxdb_enterprise roles - a snapshot that can pin more space than is free stops the plan until you accept ``snapshot-space``.
  - influxdb role - 1.7.3 and 1.7.5 are refused as targets.
bugfixes:
  - influxdb role - a rollback across 1.11 converts the field index instead of rebuilding it, so a shard with a field in two types still opens.
  - influxdb role - data that was not served before a change no longer excuses the loss of other series in its measurement.
  - influxdb role - the verification fails if a start script compacted the series file of a tsi1 database.
