---
galaxy_info:
  author: dbfleet contributors
  description: Plans, runs and reports rolling upgrades of a database fleet. Run it with the playbook dbfleet.upgrade.fleet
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
