---
- name: Prepare
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Change a setting without a restart
      ansible.builtin.replace:
        path: /etc/influxdb/influxdb.conf
        regexp: "^  # max-row-limit = .*$"
        replace: "  max-row-limit = 25000"
