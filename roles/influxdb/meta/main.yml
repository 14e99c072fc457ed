---
galaxy_info:
  author: dbfleet contributors
  description: Upgrade InfluxDB OSS 0.10 or later to a later 1.x. Run it with the playbook dbfleet.upgrade.influxdb
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: EL
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
