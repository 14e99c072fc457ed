---
# The run has one host, which keeps the state. The other nodes of both clusters are queried over HTTP.
- name: Migrate CouchDB or Cloudant Local databases to a new cluster
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: cloudant_db[0]
    fleet_path: cloudant_to_new_cluster
