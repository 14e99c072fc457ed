---
# The two kinds of node, as the vendor packages them.
influxdb_enterprise_kinds:
  meta:
    package: "{{ influxdb_enterprise_package or 'influxdb-meta' }}"
    program: influxd-meta
    service: "{{ influxdb_enterprise_service or 'influxdb-meta' }}"
  data:
    package: "{{ influxdb_enterprise_package or 'influxdb-data' }}"
    program: influxd
    service: "{{ influxdb_enterprise_service or 'influxdb' }}"
influxdb_enterprise_packaged_configs: [/etc/influxdb/influxdb-meta.conf, /etc/influxdb/influxdb.conf]

__influxdb_enterprise_direction: "{{ hostvars['localhost'].fleet_run.direction }}"
influxdb_enterprise_address: "{{ influxdb_enterprise_host or hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"
influxdb_enterprise_served_config: "{{ influxdb_enterprise_config_path or (influxdb_enterprise_inspection
  | dbfleet.upgrade.influxdb_enterprise('config_path')) }}"
influxdb_enterprise_backup_dir: "{{ fleet_state_dir }}/backup/{{ fleet_plan_node.backup_id }}"
# The options of node_service that describe the node.
influxdb_enterprise_observed:
  product: influxdb_{{ influxdb_enterprise_node.kind }}
  service: "{{ influxdb_enterprise_node.service.name }}"
  program: "{{ fleet_node.binary or (influxdb_enterprise_node.processes | selectattr('service') | map(attribute='exe') | list
    + ['/usr/bin/' ~ influxdb_enterprise_kinds[influxdb_enterprise_node.kind].program]) | first }}"
  config: "{{ influxdb_enterprise_node.config_path }}"
  url: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb('local_url') }}"
  certificate: "{{ influxdb_enterprise_node.settings.http.certificate if influxdb_enterprise_node.settings.http.https else none }}"
  username: "{{ influxdb_enterprise_admin_user }}"
  password: "{{ influxdb_enterprise_admin_password }}"
  timeout: "{{ influxdb_enterprise_timeout }}"

# Only data nodes are behind load balancers.
influxdb_enterprise_node_balancers: "{{ influxdb_enterprise_balancers
  | dbfleet.upgrade.fleet('as_list') if influxdb_enterprise_inspection.kind == 'data' else [] }}"
# The drain marker lists the load balancers in which a run drained the node.
influxdb_enterprise_out_file: "{{ fleet_state_dir }}/influxdb_enterprise_out.json"
# The meta leader takes the full backup.
influxdb_enterprise_backs_up: "{{ influxdb_enterprise_backup == 'full' and influxdb_enterprise_node.leads }}"
# Defaults of balancers.yml and backup_cluster.yml.
influxdb_enterprise_selected_balancers: "{{ influxdb_enterprise_node_balancers }}"
influxdb_enterprise_state: drain
influxdb_enterprise_check_only: true
# A failed or interrupted node is already drained. If all nodes change at once, none can take over the requests.
influxdb_enterprise_drains: "{{ influxdb_enterprise_node_balancers | length > 0 and not influxdb_enterprise_at_once and not fleet_failure
  and __influxdb_enterprise_direction != 'recover' }}"

# The cluster's nodes in this run, this one first.
influxdb_enterprise_nodes: "{{ influxdb_enterprise_hosts | dbfleet.upgrade.influxdb_enterprise('nodes', hostvars) }}"
influxdb_enterprise_hosts: "{{ influxdb_enterprise_inventory | select('in', hostvars['localhost'].fleet_asked_hosts | default(groups.all)) | list }}"
influxdb_enterprise_inventory: "{{ inventory_hostname | dbfleet.upgrade.fleet('members', hostvars, groups[fleet_group | default('all')]) }}"
# Health gates also cover the members outside this run (peers).
influxdb_enterprise_members: "{{ influxdb_enterprise_nodes + influxdb_enterprise_peers }}"
influxdb_enterprise_candidates: "{{ influxdb_enterprise_inventory
  | dbfleet.upgrade.influxdb_enterprise('candidates', hostvars, influxdb_enterprise_hosts, influxdb_enterprise_meta_port | int) }}"
influxdb_enterprise_peer_findings: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('peer_findings', __influxdb_enterprise_cluster,
  influxdb_enterprise_peers, fleet_target_version, __influxdb_enterprise_direction, influxdb_enterprise_backup) }}"

# Why the last query does not show a healthy cluster with this node on the wanted version; empty if it does.
__influxdb_enterprise_problem: "{{ __influxdb_enterprise_cluster | dbfleet.upgrade.influxdb_enterprise('not_settled', influxdb_enterprise_node,
  influxdb_enterprise_wanted) }}"
influxdb_enterprise_wanted: "{{ fleet_plan_node.to }}"

# Some rollbacks change all nodes at once.
influxdb_enterprise_at_once: "{{ hostvars['localhost'].fleet_planning.plan | dbfleet.upgrade.fleet('turn', inventory_hostname) | length > 1 }}"
influxdb_enterprise_rewritten: "{{ influxdb_enterprise_node
  | dbfleet.upgrade.influxdb_enterprise('rewrites_metadata', fleet_plan_node.from, fleet_plan_node.to) }}"
# Files that the new version creates and the old one would misread.
influxdb_enterprise_added: "{{ influxdb_enterprise_node
  | dbfleet.upgrade.influxdb_enterprise('left_by_new', fleet_plan_node.from, fleet_plan_node.to) }}"

influxdb_enterprise_failure_advice: >-
  The node stays on {{ fleet_plan_node.to }} and no further node is changed. Fix the cause and run again to resume,
  or run the playbook dbfleet.upgrade.rollback.{{
  ' Until then, the node stays drained.' if influxdb_enterprise_node.out else '' }}
