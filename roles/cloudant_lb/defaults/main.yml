---
# Described in meta/argument_specs.yml.
cloudant_db_flavour: couchdb
cloudant_lb_package: "{{ 'cloudant-lbnode' if cloudant_db_flavour == 'cloudant' else 'haproxy' }}"
cloudant_lb_service: haproxy
cloudant_lb_program: /usr/sbin/haproxy
cloudant_lb_config: /etc/haproxy/haproxy.cfg
cloudant_lb_keepalived_service: keepalived
cloudant_lb_url: ""
cloudant_lb_virtual_url: ""
cloudant_lb_stats_url: ""
cloudant_lb_stats_user: ""
cloudant_lb_stats_password: ""
cloudant_lb_stats_backend: ""
cloudant_lb_ca_path: ""
cloudant_lb_ready_timeout: 60
cloudant_lb_failover_timeout: 30
cloudant_lb_boot_delay: 900
