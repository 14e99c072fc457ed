---
- name: Measure free disk space
  ansible.builtin.command:
    argv: [df, -P, -k, "{{ influxdb_rebalance_data_dir }}"]
  register: influxdb_rebalance_disk
  check_mode: false
  changed_when: false
  failed_when: false

- name: Rebalance each cluster once
  ansible.builtin.include_tasks: cluster.yml
  when: inventory_hostname == influxdb_rebalance_hosts[0]
