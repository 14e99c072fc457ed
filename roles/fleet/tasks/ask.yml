---
- name: Validate the input
  ansible.builtin.import_tasks: start.yml

# Ansible ends a playbook that loses all its hosts. Then, as after a kill, this is the report that remains.
- name: Report a refusal, or that the run has not finished
  ansible.builtin.import_tasks: write_report.yml
  vars:
    __fleet_error: "{{ hostvars['localhost'].fleet_input_error }}"
    __fleet_final: "{{ __fleet_error | length > 0 }}"
    __fleet_report_plan: "{{ __fleet_error | dbfleet.upgrade.fleet('refusal', __fleet_run.direction) if __fleet_error else {} }}"
