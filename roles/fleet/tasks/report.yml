---
- name: Report
  dbfleet.upgrade.fleet_step: {step: fleet.report_results}
  register: __fleet_report
  run_once: true

- name: Fail unless every planned node is finished and verified
  ansible.builtin.fail:
    msg: "{{ 'Nothing was changed' if hostvars['localhost'].fleet_planning.verdict == 'refused' else 'The run failed' }}. See the verdict above."
  when: not __fleet_report.ok
  run_once: true
