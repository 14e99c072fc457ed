---
# Which databases of the cluster this move has made, and whether it is over.
influxdb_to_enterprise_note: "{{ fleet_state_dir }}/influxdb_to_enterprise.json"

# What metadata.yml and transfer.yml do, unless they are told otherwise.
influxdb_to_enterprise_is_trial: false
influxdb_to_enterprise_with_queries: false

# The directories that the transfer and the comparison read.
influxdb_to_enterprise_source: "{{ influxdb_node.settings }}"

influxdb_to_enterprise_server:
  host: "{{ influxdb_to_enterprise_move.api.host }}"
  port: "{{ influxdb_to_enterprise_move.api.port }}"
influxdb_to_enterprise_server_connection:
  ssl: "{{ influxdb_to_enterprise_move.api.ssl }}"
  validate_certs: "{{ influxdb_validate_certs | default(true) }}"
  ca_path: "{{ influxdb_ca_path | default('') or none }}"
  username: "{{ influxdb_admin_user | default('') }}"
  password: "{{ influxdb_admin_password | default('') }}"
  timeout: "{{ influxdb_timeout | default(30) }}"

# The nodes of the cluster. They are asked as the variables of the first of them say.
influxdb_to_enterprise_hosts: "{{ groups['influxdb_enterprise'] | default([])
  | dbfleet.upgrade.influxdb_to_enterprise('hosts_of', hostvars, influxdb_to_enterprise_cluster) }}"
influxdb_to_enterprise_speaker: "{{ hostvars[influxdb_to_enterprise_hosts[0]] }}"
influxdb_to_enterprise_delegate: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_delegate | default('localhost') }}"
influxdb_to_enterprise_connection:
  ssl: "{{ influxdb_to_enterprise_move.ssl | default(false) }}"
  validate_certs: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_validate_certs | default(true) }}"
  ca_path: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_ca_path | default('') or none }}"
  username: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_admin_user | default('') }}"
  password: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_admin_password | default('') }}"
  timeout: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_timeout | default(30) }}"
influxdb_to_enterprise_secret: "{{ influxdb_to_enterprise_speaker.influxdb_enterprise_shared_secret | default('') }}"
