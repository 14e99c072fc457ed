---
galaxy_info:
  author: dbfleet contributors
  description: Replicates Cloudant Local or Apache CouchDB into a new cluster. Run it with the playbook dbfleet.upgrade.couchdb_to_new_cluster
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [all]
    - name: Ubuntu
      versions: [all]
dependencies: []
