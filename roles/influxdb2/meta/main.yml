---
galaxy_info:
  author: dbfleet contributors
  description: Upgrade InfluxDB OSS 1.7 or later to 2.x, or 2.x to a later 2.x. Run it with the playbook dbfleet.upgrade.influxdb
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: EL
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies:
  - role: dbfleet.upgrade.influxdb  # for its defaults only
    when: false
    tags: [never]  # saves the skipped task
