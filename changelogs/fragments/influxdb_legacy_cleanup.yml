---
bugfixes:
  - influxdb_legacy role - a failure to remove or measure the old shards no longer rolls back a verified upgrade, which discarded the writes
    that 0.8 had acknowledged.
