---
# Two nodes of CouchDB 3.2.2 are the old cluster, and db3 is the new one. Clients write to the old one until the switch, then to the new one.
ansible:
  env:
    LAB_UP: --product couchdb --nodes 3 --cluster old,old,new --data none
provisioner:
  inventory:
    hosts:
      all:
        children:
          couchdb:
            children:
              cloudant_db: {}
          couchdb_new:
            hosts:
              db3: {}
    group_vars:
      all:
        cloudant_new_admin_user: "{{ cloudant_db_admin_user }}"
        cloudant_new_admin_password: "{{ cloudant_db_admin_password }}"
        cloudant_to_new_cluster_watch: 1
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
verifier:
  options:
    hosts: ansible://couchdb_new
