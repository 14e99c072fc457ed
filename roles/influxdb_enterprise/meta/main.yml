---
galaxy_info:
  author: dbfleet contributors
  description: Rolling upgrade of InfluxDB Enterprise and InfluxDB Cluster. Run it with the playbook dbfleet.upgrade.influxdb_enterprise
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
