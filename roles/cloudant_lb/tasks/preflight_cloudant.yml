---
- name: Gather the distribution facts
  ansible.builtin.setup:
    gather_subset: [distribution]
    filter: [ansible_distribution, ansible_distribution_major_version, ansible_os_family]
  register: __cloudant_lb_system

- name: Check the installer
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings
      + (cloudant_lb_offer | dbfleet.upgrade.cloudant_db('of_installer', fleet_package, __cloudant_lb_system.ansible_facts)) }}"
