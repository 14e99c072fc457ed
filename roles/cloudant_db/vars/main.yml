---
cloudant_db_note: "{{ fleet_state_dir }}/maintenance.json"
cloudant_db_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
# From 3.2.2, the Debian package adds an environment file that binds epmd to loopback.
cloudant_db_preserved: "{{ __cloudant_db_prepared.preserve | default([]) + ['/etc/default/' ~ cloudant_db_package] }}"
cloudant_db_replaced: "{{ fleet_plan_node.from if cloudant_db_wanted == fleet_plan_node.to else fleet_plan_node.to }}"
cloudant_db_versions: "{{ __cloudant_db_cluster.versions | default({}) | list }}"
# The version that preflight checks the node for.
cloudant_db_next: "{{ fleet_target_version if hostvars['localhost'].fleet_run.direction == 'upgrade'
  else (fleet_kept.unfinished or fleet_kept.last).source | default(cloudant_db_node.running) }}"
cloudant_db_balancer_list: "{{ cloudant_db_balancers | dbfleet.upgrade.fleet('as_list') }}"
cloudant_db_record: "{{ __cloudant_db_recorded | dbfleet.upgrade.cloudant_db('read_note') }}"
cloudant_db_is_changed: "{{ __cloudant_db_begun.stat.exists if cloudant_db_flavour == 'couchdb' else fleet_plan_node.one_way }}"
cloudant_db_is_trial: "{{ ansible_check_mode }}"
cloudant_db_has_node_proxy: "{{ __cloudant_db_members | dbfleet.upgrade.cloudant_db('tells_all') }}"
cloudant_db_serves: "{{ __cloudant_db_server.up.status | default('') == 'ok' }}"
__cloudant_db_disputed: "{{ __cloudant_db_security_before.differences | default([]) | map(attribute='database') | list
  + cloudant_db_node.resume.disputed | default([]) }}"
# The server's address as seen from its own host. A certificate is issued for the node's name.
cloudant_db_here: "{{ __cloudant_db_config.files | dbfleet.upgrade.cloudant_db('listens_at') if cloudant_db_flavour == 'couchdb'
  else {'host': cloudant_db_endpoint.host if cloudant_db_ssl | bool else '127.0.0.1', 'port': cloudant_db_port, 'ssl': cloudant_db_ssl | bool} }}"
cloudant_db_url: "{{ (cloudant_db_here | dbfleet.upgrade.cloudant_db('ready', '', 0)).url }}"
# The members' Erlang names, for versions whose API does not report them.
cloudant_db_names: "{{ __cloudant_db_vm_args.results | dbfleet.upgrade.cloudant_db('erlang_names',
  __cloudant_db_info.files[cloudant_db_note] | dbfleet.upgrade.cloudant_db('read_note')) if __cloudant_db_vm_args is defined else [''] }}"
# The names that the node may have in a load balancer.
cloudant_db_servers: "{{ [cloudant_db_server, inventory_hostname, cloudant_db_endpoint.host, cloudant_db_node.name.partition('@')[2]] | select }}"
# The node's state after a failure without rollback.
cloudant_db_standing:
  couchdb: >-
    The node stays in maintenance mode: it serves no clients, and internal replication continues. Fix the cause and run again, or run
    dbfleet.upgrade.recover.
  down: >-
    The node is out of service. Its server may be stopped, and starts in maintenance mode. Fix the cause and run again, or run
    dbfleet.upgrade.recover.
  cloudant: >-
    The node stays out of service and keeps its data. Cloudant Local has no rollback. Fix the cause and run again to resume, or run
    dbfleet.upgrade.recover, which finishes the upgrade if the old version is already uninstalled.
