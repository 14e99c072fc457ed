---
# Upgrades two balancers (keepalived, virtual address, one database node) from 2.6.12 to 2.6.13 under load.
ansible:
  env:
    LAB_UP: --product couchdb --nodes 1 --balancers 2
provisioner:
  inventory:
    hosts:
      all:
        children:
          haproxy:
            children:
              cloudant_lb: {}
    group_vars:
      all:
        fleet_target_version: "2.6.13"
        fleet_package:
          file: "{{ lab_packages }}/haproxy_2.6.13_amd64.deb"
        fleet_rollback_package:
          file: "{{ lab_packages }}/haproxy_2.6.12_amd64.deb"
        fleet_report_dir: "{{ molecule_ephemeral_directory }}/report"
verifier:
  options:
    hosts: ansible://cloudant_lb
