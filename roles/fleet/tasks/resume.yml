---
- name: Return to the start of the phase, whose finished tasks only repeat their results
  dbfleet.upgrade.fleet_step: {step: fleet.rewind}
  no_log: true  # it restores the facts of tasks that have no_log

- name: Run the procedure
  ansible.builtin.import_tasks: procedure.yml
