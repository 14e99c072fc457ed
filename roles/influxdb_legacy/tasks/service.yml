---
# influxdb_legacy_service_state is recorded or compared. The fingerprint covers administrators and continuous queries.
- name: Record or compare the service
  dbfleet.upgrade.node_service:
    state: "{{ influxdb_legacy_service_state }}"
    service: "{{ influxdb_legacy_service }}"
    program: "{{ influxdb_legacy_program }}"
    config: "{{ influxdb_legacy_config_path }}"
    url: "{{ omit if influxdb_legacy_address.ssl else __influxdb_legacy_probe.url | regex_replace('/ping$', '/db') }}"
    timeout: "{{ influxdb_legacy_timeout }}"
    backup_dir: "{{ influxdb_legacy_backup_dir }}"
    accept: "{{ fleet_accept }}"
  register: fleet_service
  vars:
    __influxdb_legacy_probe: "{{ influxdb_legacy_address | dbfleet.upgrade.influxdb_legacy('ready', '', 0, '') }}"

- name: Require the same service
  ansible.builtin.fail:
    msg: "{{ fleet_service.objection }}"
  when: fleet_service.objection | default('') | length > 0
