---
minor_changes:
  - All playbooks work with SSH access alone. If the controller cannot reach an API, the connection is relayed through the node's SSH session.
bugfixes:
  - A node whose ``ansible_host`` is a loopback address is no longer queried on the controller's own loopback interface.
  - A password that is also a name no longer alters node names in failed results, or queries in metadata.
  - influxdb_metadata - accept numbers in ``passwords``.
