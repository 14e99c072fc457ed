---
- name: Migrate Apache CouchDB databases to a new cluster
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: couchdb[0]
    fleet_path: cloudant_to_new_cluster
