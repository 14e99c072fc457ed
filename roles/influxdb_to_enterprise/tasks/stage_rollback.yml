---
- name: Stage the server's configuration
  ansible.builtin.import_tasks: join_carry.yml

- name: Test that the OSS server starts with it
  dbfleet.upgrade.influxdb_rehearsal:
    package: "{{ influxdb_to_enterprise_join.package }}"
    program: "{{ influxdb_to_enterprise_program }}"
    staged_config: "{{ __influxdb_to_enterprise_progress.config }}"
    service: "{{ influxdb_node.service.name }}"
    user: "{{ influxdb_node.service.user }}"
    environment_files: "{{ influxdb_node.service.environment_files }}"
  register: __influxdb_to_enterprise_start

- name: Fail if the test start failed
  ansible.builtin.fail:
    msg: >-
      InfluxDB {{ influxdb_to_enterprise_node.source }} does not start with the settings made since the join: {{ __influxdb_to_enterprise_start.problem }}.
      What to do: correct them on the data node and run again.
  when: not __influxdb_to_enterprise_start.starts
