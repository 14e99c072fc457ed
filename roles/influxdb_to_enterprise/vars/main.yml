---
# For the tasks that run modules directly. Secrets must not become facts.
__influxdb_to_enterprise_password: "{{ hostvars[influxdb_to_enterprise_hosts[0]].influxdb_enterprise_admin_password | default('') }}"
__influxdb_to_enterprise_secret: "{{ hostvars[influxdb_to_enterprise_hosts[0]].influxdb_enterprise_shared_secret | default('') }}"
