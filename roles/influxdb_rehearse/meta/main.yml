---
galaxy_info:
  author: dbfleet contributors
  description: Trial of a new InfluxDB version on a clone of a node's data. Run it with the playbook dbfleet.upgrade.rehearse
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
