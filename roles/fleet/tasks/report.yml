---
- name: Report
  dbfleet.upgrade.fleet_step: {step: fleet.report_results}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true

- name: Fail unless every planned node is finished and verified
  ansible.builtin.fail:
    msg: "{{ 'The plan was refused' if hostvars['localhost'].fleet_planning.verdict == 'refused' else 'The run failed' }}. See the verdict above."
  when: hostvars['localhost'].fleet_blamed | length > 0 and not __fleet_fails_later | default(false)
  run_once: true
