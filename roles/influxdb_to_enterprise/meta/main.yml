---
galaxy_info:
  author: dbfleet contributors
  description: Migrate InfluxDB OSS servers into a cluster. Run it with the playbook dbfleet.upgrade.influxdb_to_enterprise
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
