---
- name: Report
  dbfleet.upgrade.fleet_report:
    dest: "{{ __fleet_settings.report_dir }}"
    run: "{{ __fleet_run | combine({'plan_only': __fleet_settings.plan_only | bool, 'slice': __fleet_settings.slice}) }}"
    plan: "{{ __fleet_report_plan }}"
    nodes: "{{ __fleet_start.hosts | dbfleet.upgrade.fleet('report_nodes', hostvars, __fleet_report_plan) if __fleet_final
      else __fleet_start.hosts | dbfleet.upgrade.fleet('unfinished_nodes') }}"
    quiet: "{{ not __fleet_final }}"
  register: __fleet_report
  run_once: true

- name: Publish the plan and the verdict as job artifacts
  ansible.builtin.set_stats:
    data: "{{ {__fleet_start.job: __fleet_report.artifact} }}"
    aggregate: false
  run_once: true

- name: Fail unless every planned node is finished and verified
  ansible.builtin.fail:
    msg: "{{ 'Nothing was changed' if __fleet_report_plan.verdict == 'refused' else 'The run failed' }}. See the verdict above."
  when: __fleet_final and not __fleet_report.ok
  run_once: true
