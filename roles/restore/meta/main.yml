---
galaxy_info:
  author: dbfleet contributors
  description: Restore servers from a full backup. Run it with the playbook dbfleet.upgrade.restore
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
