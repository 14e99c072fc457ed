---
- name: Read the package
  dbfleet.upgrade.node_package_info:
    name: "{{ influxdb_offer.name }}"
    version: "{{ fleet_target_version }}"
    only_newer: "{{ influxdb_only_newer | default(false) }}"
  register: influxdb_offer
  failed_when: false
