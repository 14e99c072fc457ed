---
- name: Validate the input
  ansible.builtin.import_tasks: start.yml

- name: Report a refusal, or that the run has not finished
  dbfleet.upgrade.fleet_step: {step: fleet.report_start}
  run_once: true

- name: Refuse invalid input
  ansible.builtin.fail:
    msg: Nothing was changed. See the verdict above.
  when: hostvars['localhost'].fleet_input_error | length > 0
  run_once: true
