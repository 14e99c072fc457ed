---
- name: Upgrade the nodes of Apache CouchDB
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: couchdb
    fleet_path: cloudant_db
