---
# Module options of the old cluster. They hold a password, so they never become facts or loop items.
cloudant_to_new_cluster_old:
  host: "{{ cloudant_db_host or hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"
  port: "{{ cloudant_db_port }}"
  ssl: "{{ cloudant_db_ssl }}"
  validate_certs: "{{ cloudant_db_validate_certs }}"
  ca_path: "{{ cloudant_db_ca_path }}"
  username: "{{ cloudant_db_admin_user }}"
  password: "{{ cloudant_db_admin_password }}"
  timeout: "{{ cloudant_db_timeout }}"
