---
# Runs on the meta leader. By default only checks that a backup is possible.
- name: Back up the data of the cluster
  dbfleet.upgrade.influxdb_cluster_backup:
    dest: "{{ influxdb_enterprise_data_dir }}"
    program: "{{ (fleet_node.binary | dirname ~ '/influxd-ctl') if fleet_node.binary else omit }}"
    host: "{{ ('//' ~ influxdb_enterprise_node.member.address) | urlsplit('hostname') }}"
    port: "{{ influxdb_enterprise_node.address.port }}"
    ssl: "{{ influxdb_enterprise_node.settings.http.https }}"
    validate_certs: "{{ influxdb_enterprise_validate_certs }}"
  register: __influxdb_enterprise_data
  check_mode: "{{ influxdb_enterprise_check_only }}"
  changed_when: __influxdb_enterprise_data is changed and not influxdb_enterprise_check_only
  failed_when: __influxdb_enterprise_data is failed and not influxdb_enterprise_check_only
