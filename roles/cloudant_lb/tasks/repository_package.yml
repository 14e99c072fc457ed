---
- name: Read the package
  dbfleet.upgrade.node_package_info:
    name: "{{ cloudant_lb_offer.name }}"
    version: "{{ fleet_target_version }}"
    only_newer: "{{ cloudant_lb_node.version == fleet_target_version }}"
  register: __cloudant_lb_offered
  failed_when: false

- name: Record the package
  ansible.builtin.set_fact:
    cloudant_lb_offer: "{{ __cloudant_lb_offered }}"
