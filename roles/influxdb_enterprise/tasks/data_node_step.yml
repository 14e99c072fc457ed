---
# Data nodes are checked and verified by the tasks of the role influxdb: influxdb_enterprise_step names its task file, and
# influxdb_enterprise_step_host the data node that the tasks run on.
- name: Run the verification step on the data node
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: "{{ influxdb_enterprise_step }}"
    rolespec_validate: false
    apply:
      delegate_to: "{{ influxdb_enterprise_step_host }}"
  vars:
    influxdb_subject: "{{ hostvars[influxdb_enterprise_step_host].influxdb_enterprise_node }}"
    influxdb_api:
      host: "{{ hostvars[influxdb_enterprise_step_host].influxdb_enterprise_node.address.host }}"
      port: "{{ hostvars[influxdb_enterprise_step_host].influxdb_enterprise_node.address.port }}"
      ssl: "{{ hostvars[influxdb_enterprise_step_host].influxdb_enterprise_node.settings.http.https }}"
    influxdb_api_delegate: "{{ influxdb_enterprise_delegate }}"
    influxdb_ca_path: "{{ influxdb_enterprise_ca_path }}"
    influxdb_validate_certs: "{{ influxdb_enterprise_validate_certs }}"
    influxdb_admin_user: "{{ influxdb_enterprise_admin_user }}"
    influxdb_admin_password: "{{ influxdb_enterprise_admin_password }}"
    influxdb_timeout: "{{ influxdb_enterprise_timeout }}"
