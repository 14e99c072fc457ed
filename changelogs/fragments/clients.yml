---
minor_changes:
  - The plan of a conversion to InfluxDB 2 names the replacement of ``influxd backup``.
  - Between InfluxDB 0.x and 1.x, the plan names the clients that depend on the name of a new database's policy, or that send ``IF NOT EXISTS``.
  - A client that wrote only once before the change is listed only in the report. Under "Not checked", equal clients are counted.
bugfixes:
  - The collection's TLS probe no longer counts as an OpenTSDB client, which hid a silent sender. OpenTSDB clients that use HTTP are now detected.
  - With certificate validation off, Ansible no longer warns of data on stderr.
