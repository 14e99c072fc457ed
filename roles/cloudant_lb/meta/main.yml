---
galaxy_info:
  author: dbfleet contributors
  description: Rolling upgrade of HAProxy load balancers with keepalived. Run it with the playbook dbfleet.upgrade.haproxy
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
