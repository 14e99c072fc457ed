---
# Returns a node without SSH access to service, through its API or a peer's.
- name: Report that Cloudant Local needs SSH access
  ansible.builtin.set_fact:
    fleet_unreachable: >-
      {{ fleet_unreachable | regex_replace('[.]$', '') }}. Check its maintenance mode on the node (cast node maintenance)
  when: cloudant_db_flavour == 'cloudant'

- name: Recover the CouchDB node over HTTP
  ansible.builtin.include_tasks: remote_couchdb.yml
  when: cloudant_db_flavour == 'couchdb'
