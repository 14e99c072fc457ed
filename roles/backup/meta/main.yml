---
galaxy_info:
  author: dbfleet contributors
  description: Write a full backup of a running server
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
