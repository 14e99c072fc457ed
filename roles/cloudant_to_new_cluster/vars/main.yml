---
# Module options of both clusters. They hold passwords, so they never become facts or loop items.
cloudant_to_new_cluster_old:
  host: "{{ cloudant_db_host or hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"
  port: "{{ cloudant_db_port }}"
  ssl: "{{ cloudant_db_ssl }}"
  validate_certs: "{{ cloudant_db_validate_certs }}"
  ca_path: "{{ cloudant_db_ca_path }}"
  username: "{{ cloudant_db_admin_user }}"
  password: "{{ cloudant_db_admin_password }}"
  timeout: "{{ cloudant_db_timeout }}"
cloudant_to_new_cluster_new: "{{ __cloudant_to_new_cluster_nodes | dbfleet.upgrade.cloudant_to_new_cluster('new_server', hostvars) }}"
# For tasks that loop over the sides, source and target.
__cloudant_to_new_cluster_server: "{{ cloudant_to_new_cluster_old if item == 'source' else cloudant_to_new_cluster_new }}"
__cloudant_to_new_cluster_nodes: "{{ cloudant_to_new_cluster_nodes | dbfleet.upgrade.fleet('as_list') }}"
__cloudant_to_new_cluster_patterns: "{{ cloudant_to_new_cluster_databases | dbfleet.upgrade.fleet('as_list') }}"
__cloudant_to_new_cluster_state_file: "{{ fleet_state_dir }}/cloudant_to_new_cluster.json"
__cloudant_to_new_cluster_writes_are_off: "{{ cloudant_to_new_cluster_writes_are_off | bool or cloudant_to_new_cluster_scene.finish }}"
# Results of the last query.yml.
__cloudant_to_new_cluster_source: "{{ __cloudant_to_new_cluster_info.results[0] }}"
__cloudant_to_new_cluster_target: "{{ __cloudant_to_new_cluster_info.results[1] }}"
