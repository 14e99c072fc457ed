---
# How each product is detected, and the role that upgrades it.
# before: the row matches only older versions.
fleet_products:
  - name: influxdb (0.7 and 0.8)
    role: influxdb_legacy
    before: "0.9.0"
    product: {package: influxdb, program: influxdb, service: influxdb}
  - name: influxdb
    role: influxdb
    product: {package: influxdb, program: influxd, service: influxdb}
  - name: influxdb enterprise (meta node)
    role: influxdb_enterprise
    product: {package: influxdb-meta, program: influxd-meta, service: influxdb-meta}
  - name: influxdb enterprise (data node)
    role: influxdb_enterprise
    product: {package: influxdb-data, program: influxd, service: influxdb}
  - name: couchdb
    role: cloudant_db
    product: {package: couchdb, program: beam.smp, service: couchdb}
  - name: cloudant
    role: cloudant_db
    product: {package: cloudant-dbnode, program: beam.smp, service: cloudant}
  - name: cloudant (load balancer)
    role: cloudant_lb
    product: {package: cloudant-lbnode, program: haproxy, service: haproxy}
  - name: haproxy
    role: cloudant_lb
    product: {package: haproxy, program: haproxy, service: haproxy}

# The state of a run is kept in the facts of localhost, whether or not localhost is in the play.
__fleet_skipped: The start of the run was skipped. Run the whole playbook, without --start-at-task.
__fleet_run: "{{ hostvars['localhost'].fleet_run | mandatory(__fleet_skipped) }}"
__fleet_start: "{{ hostvars['localhost'].fleet_start | mandatory(__fleet_skipped) }}"
__fleet_settings: "{{ hostvars['localhost'].fleet_settings | mandatory(__fleet_skipped) }}"
__fleet_plan: "{{ hostvars['localhost'].fleet_planning.plan | mandatory(__fleet_skipped) }}"

# Package names, service names and state directory of the host item.name.
__fleet_inspection: "{{ fleet_products | dbfleet.upgrade.fleet('inspection_options', hostvars[item.name], hostvars[inventory_hostname],
  dict(__fleet_name_variables | zip(query('ansible.builtin.vars', *__fleet_name_variables)))) }}"
__fleet_name_variables: "{{ query('ansible.builtin.varnames', '^fleet_state_dir$',
  '^(' ~ fleet_products | map(attribute='role') | join('|') ~ ')_(package|service)$') }}"

__fleet_peer_findings: "{{ __fleet_peer_locks.results | dbfleet.upgrade.fleet('peer_findings', __fleet_product_states.results, __fleet_run.direction) }}"

# Not a fact, which would override the target of a later run in the same playbook.
__fleet_package_version: "{{ fleet_packages.new.version | default('') }}"
