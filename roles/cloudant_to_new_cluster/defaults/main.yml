---
# Described in meta/argument_specs.yml.
cloudant_to_new_cluster_databases: ["*"]
cloudant_to_new_cluster_writes_are_off: false
cloudant_to_new_cluster_finish: false
cloudant_to_new_cluster_parallel: 25
cloudant_to_new_cluster_limit: 600
cloudant_to_new_cluster_watch: 10
cloudant_to_new_cluster_sample: 100
cloudant_to_new_cluster_work_dir: ""
cloudant_to_new_cluster_nodes: "{{ groups[cloudant_to_new_cluster_groups.new | default('cloudant_new')] | default([]) }}"
# The old cluster uses the variables of the role cloudant_db.
cloudant_db_host: ""
cloudant_db_port: 5984
cloudant_db_ssl: false
cloudant_db_validate_certs: true
cloudant_db_ca_path: ""
cloudant_db_admin_user: ""
cloudant_db_admin_password: ""
cloudant_db_timeout: 30
cloudant_db_delegate: localhost
