---
bugfixes:
  - cloudant_db, influxdb_enterprise - ``rollback`` refused a node with an interrupted change (``swap-unfinished``) unless ``fleet_target_version``
    named that change's target.
