---
minor_changes:
  - influxdb, influxdb_enterprise - upgrade and roll back nodes that were installed from a ``.tar.gz`` archive.
  - node_install_info, node_package, node_swap - add the option ``binary`` for archive installs.
  - influxdb_enterprise - support hosts that run both a meta node and a data node (``fleet_instance``).
  - influxdb_enterprise - allow runs on part of a cluster. Health and upgrade order are still checked on all members.
