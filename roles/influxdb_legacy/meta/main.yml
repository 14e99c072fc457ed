---
galaxy_info:
  author: dbfleet contributors
  description: Upgrade InfluxDB OSS 0.7 to 0.8 and migrate its data. Run it with the playbook dbfleet.upgrade.influxdb_legacy
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
