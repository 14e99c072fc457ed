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

- name: Set the local address of Cloudant Local
  ansible.builtin.set_fact:
    cloudant_db_here:
      # The certificate is issued for the node's name.
      host: "{{ cloudant_db_endpoint.host if cloudant_db_ssl | bool else '127.0.0.1' }}"
      port: "{{ cloudant_db_port }}"
      ssl: "{{ cloudant_db_ssl }}"
  when: cloudant_db_flavour == 'cloudant'
