---
# influxdb_to_enterprise_service has the state, the product that runs now (server or data_node), and for a baseline config and announced.
- name: Record or compare the service of the host
  dbfleet.upgrade.node_service:
    state: "{{ influxdb_to_enterprise_service.state }}"
    product: influxdb_join
    service: "{{ influxdb_node.service.name }}"
    program: "{{ influxdb_to_enterprise_program }}"
    config: "{{ influxdb_node.config_path }}"
    url: "{{ 'https' if __influxdb_to_enterprise_http.https else 'http' }}://{{ __influxdb_to_enterprise_http.address }}"
    certificate: "{{ __influxdb_to_enterprise_http.certificate if __influxdb_to_enterprise_http.https else omit }}"
    username: "{{ __influxdb_to_enterprise_login.username or omit }}"
    password: "{{ __influxdb_to_enterprise_login.password or omit }}"
    backup_dir: "{{ fleet_state_dir }}/join"
    target: "{{ {'config': influxdb_to_enterprise_service.config} if 'config' in influxdb_to_enterprise_service else omit }}"
    announced: "{{ influxdb_to_enterprise_service.announced | default([]) }}"
    accept: "{{ influxdb_to_enterprise_accepted }}"
  register: fleet_service
  # A data node that is down must not prevent its rollback. The server is then compared with its own baseline.
  failed_when: fleet_service is failed and not (influxdb_to_enterprise_service.state == 'recorded' and not __influxdb_to_enterprise_is_server)
  vars:
    __influxdb_to_enterprise_is_server: "{{ influxdb_to_enterprise_service.runs == 'server' }}"
    __influxdb_to_enterprise_http: "{{ influxdb_to_enterprise_node.oss_http | default(influxdb_node.settings.http)
      if __influxdb_to_enterprise_is_server else influxdb_to_enterprise_node.http }}"
    __influxdb_to_enterprise_login: "{{ influxdb_to_enterprise_server_connection
      if __influxdb_to_enterprise_is_server else influxdb_to_enterprise_connection }}"
