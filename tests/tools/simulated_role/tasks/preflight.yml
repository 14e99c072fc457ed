---
- name: Report the findings from the inventory
  ansible.builtin.set_fact:
    fleet_findings: "{{ findings | default([]) }}"
