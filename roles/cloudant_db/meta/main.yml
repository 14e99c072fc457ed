---
galaxy_info:
  author: dbfleet contributors
  description: Rolling upgrade of Apache CouchDB and Cloudant Local database nodes. Run it with the playbook dbfleet.upgrade.couchdb
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
