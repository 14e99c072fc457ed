---
minor_changes:
  - influxdb_to_enterprise - the method ``join`` accepts a tar archive as the data node, for servers installed from an archive, deb or rpm.
bugfixes:
  - influxdb_to_enterprise - preflight refuses a join if other packages prevent the removal of the OSS package.
  - influxdb_compare - report recent values that were deleted on the source while clients wrote the same measurement to both sides.
