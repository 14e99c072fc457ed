---
# Nothing listens on the cluster port yet. A refused connection shows that the host was reached.
- name: Resolve the server's name, connect to its cluster port and read the free disk space on each node
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  loop: "{{ influxdb_to_enterprise_hosts | reject('eq', inventory_hostname) | list + [inventory_hostname] }}"
  delegate_to: "{{ item }}"
  register: __influxdb_to_enterprise_peers
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  vars:
    __fleet_command: >-
      getent ahosts {{ influxdb_to_enterprise_data_node.hostname | quote }} | sed 's/^/address: /';
      LC_ALL=C timeout 5 bash -c ': < "/dev/tcp/${0%:*}/${0##*:}"' {{ influxdb_to_enterprise_data_node.address | quote }} 2>&1
      && echo 'port: open' || echo "port: $?";
      df -Pk {{ __influxdb_to_enterprise_data_dir | quote }} 2>/dev/null | sed 's/^/disk: /'
    __influxdb_to_enterprise_data_dir: "{{ influxdb_to_enterprise_data_node.directories.data_dir if item == inventory_hostname
      else hostvars[item].influxdb_rebalance_data_dir | default('/var/lib/influxdb/data') }}"
