---
bugfixes:
  - InfluxDB modules - the fingerprint, the metadata modules, the comparison of replicas and the transfer's metadata queries wait for a free query
    slot instead of failing at ``max-concurrent-queries``.
  - influxdb_transfer - a data node without a free query slot no longer ends the wait for hinted handoff early.
