---
- name: Read the package
  dbfleet.upgrade.node_package_info:
    name: "{{ influxdb_offer.name }}"
    version: "{{ fleet_target_version }}"
  register: influxdb_offer
  failed_when: false
