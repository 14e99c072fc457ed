---
- name: Migrate a first batch that no application writes to
  ansible.builtin.import_playbook: dbfleet.upgrade.couchdb_to_new_cluster
  vars:
    cloudant_to_new_cluster_databases: accounts,odd*
    cloudant_to_new_cluster_finish: true
    fleet_report_dir: "{{ molecule_ephemeral_directory }}/report/batch"

- name: Copy the rest while the applications write
  ansible.builtin.import_playbook: dbfleet.upgrade.couchdb_to_new_cluster

- name: Take the applications off the old cluster
  ansible.builtin.import_playbook: order.yml
  vars:
    clients_are_to: rest

- name: Compare
  ansible.builtin.import_playbook: dbfleet.upgrade.couchdb_to_new_cluster
  vars:
    cloudant_to_new_cluster_writes_are_off: true

- name: Point the applications to the new cluster
  ansible.builtin.import_playbook: order.yml
  vars:
    clients_are_to: new

- name: Finish
  ansible.builtin.import_playbook: dbfleet.upgrade.couchdb_to_new_cluster
  vars:
    cloudant_to_new_cluster_finish: true
