---
# Described in meta/argument_specs.yml.
cloudant_db_flavour: couchdb
cloudant_db_package: "{{ 'cloudant-dbnode' if cloudant_db_flavour == 'cloudant' else 'couchdb' }}"
cloudant_db_service: "{{ cloudant_db_flavour }}"
cloudant_db_etc_dir: /opt/{{ cloudant_db_flavour }}/etc
cloudant_db_weatherreport: "{{ cloudant_db_etc_dir | dirname }}/bin/weatherreport"
cloudant_db_traffic_is_off: false
cloudant_db_traffic_watch: 5
cloudant_db_host: ""
cloudant_db_port: 5984
cloudant_db_ssl: false
cloudant_db_validate_certs: true
cloudant_db_ca_path: ""
cloudant_db_admin_user: ""
cloudant_db_admin_password: ""
cloudant_db_timeout: 30
cloudant_db_delegate: localhost
cloudant_db_balancers: []
cloudant_db_server: ""
cloudant_db_maintenance_wait: 60
cloudant_db_sync_limit: 3600
cloudant_db_ready_timeout: 600
cloudant_db_check_views: true
