---
# Rolling upgrade of a three-node CouchDB cluster with data, behind HAProxy, from 3.2.2 to 3.3.1.
ansible:
  env:
    LAB_UP: --product couchdb --nodes 3 --balancers 1
provisioner:
  inventory:
    hosts:
      all:
        children:
          couchdb:
            children:
              cloudant_db: {}
    group_vars:
      all:
        fleet_target_version: "3.3.1"
        fleet_package:
          file: "{{ lab_packages }}/couchdb_3.3.1_amd64.deb"
        fleet_rollback_package:
          file: "{{ lab_packages }}/couchdb_3.2.2_amd64.deb"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
verifier:
  options:
    hosts: ansible://cloudant_db
