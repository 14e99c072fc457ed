---
- name: Read the version
  ansible.builtin.set_fact:
    fleet_machine: ""
    fleet_node: {product: influxdb, version: "{{ version }}", package_manager: dpkg, verified: true}
    fleet_health_options: "{{ {'ready': {'url': ping_url ~ inventory_hostname, 'version': version}} if ping_url is defined else {} }}"
    fleet_recovery:
      locked: "{{ (fleet_state_dir ~ '/lock') is file }}"
      last: "{{ {'id': 'influxdb-1.3.9-' ~ version, 'source': '1.3.9', 'target': version} if version != '1.3.9' else {} }}"
  vars:
    version: "{{ lookup('ansible.builtin.file', fleet_state_dir ~ '/version') }}"
