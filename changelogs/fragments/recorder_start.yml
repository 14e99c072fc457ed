---
bugfixes:
  - influxdb_data_verify - on an overloaded node, a value that changed before the server accepted connections could be attributed to clients
    instead of being reported as a difference.
