---
# The next task has no_log, which would hide a usage error.
- name: Check that the playbook runs this role
  dbfleet.upgrade.fleet_step: {step: fleet.check_usage}
  register: __fleet_on_first_host
  run_once: true

- name: Validate the input
  ansible.builtin.import_tasks: start.yml

- name: Read any saved plan
  dbfleet.upgrade.fleet_step: {step: fleet.read_saved_plan}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true

- name: Report a refusal, or that the run has not finished
  dbfleet.upgrade.fleet_step: {step: fleet.report_start}
  run_once: true

- name: Refuse invalid input
  ansible.builtin.fail:
    msg: Nothing was changed. See the verdict above.
  when: hostvars['localhost'].fleet_input_error | length > 0
  run_once: true

# The tasks above run on the play's first host. If a "when" on the import skips them there, the run would silently do nothing.
- name: Check that any condition on the playbook's import is the same, and defined for all hosts and localhost
  ansible.builtin.fail:
    msg: >-
      The condition on this playbook's import is true for this host, but false for {{ ansible_play_hosts_all[0] }}. Nothing was changed.
      What to do: set its variable for all hosts and localhost, in group_vars/all or with -e. Select hosts with fleet_hosts.
  when: __fleet_on_first_host is skipped
  any_errors_fatal: true
