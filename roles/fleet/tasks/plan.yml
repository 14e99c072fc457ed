---
- name: Plan
  dbfleet.upgrade.fleet_step: {step: fleet.plan}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true

- name: Report a refused plan
  ansible.builtin.include_tasks: report.yml
  when: hostvars['localhost'].fleet_planning.verdict == 'refused' and not __fleet_fails_later | default(false)
  run_once: true
