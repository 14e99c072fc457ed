---
- name: Write the final report
  ansible.builtin.import_tasks: write_report.yml
  vars:
    __fleet_final: true
    __fleet_report_plan: "{{ __fleet_plan }}"
