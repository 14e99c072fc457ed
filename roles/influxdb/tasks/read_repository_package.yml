---
- name: Read the package
  dbfleet.upgrade.node_package_info:
    name: "{{ influxdb_offer.name }}"
    version: "{{ fleet_target_version }}"
  register: __influxdb_offered
  failed_when: false

- name: Record the repository package
  ansible.builtin.set_fact:
    influxdb_offer: "{{ __influxdb_offered }}"
