---
- name: Read the recorded cluster state
  ansible.builtin.slurp:
    src: "{{ cloudant_db_backup_dir }}/cluster.json"
  register: __cloudant_db_recorded

- name: Read the configuration
  ansible.builtin.include_tasks: read_config.yml
  when: cloudant_db_flavour == 'couchdb'

- name: Check whether the package swap has started
  ansible.builtin.stat:
    path: "{{ cloudant_db_backup_dir }}/swap/before.json"
    get_checksum: false
  register: __cloudant_db_begun
  when: cloudant_db_flavour == 'couchdb'
