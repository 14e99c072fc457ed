---
- name: Check the variable names
  ansible.builtin.import_tasks: spelling.yml

- name: Render or merge reports
  dbfleet.upgrade.fleet_step: {step: fleet.render_report}
  register: __fleet_report
  run_once: true

- name: Fail unless every merged job succeeded
  ansible.builtin.fail:
    msg: Not every job succeeded. See the verdict above.
  when: __fleet_report.merged is defined and not __fleet_report.ok
  run_once: true
