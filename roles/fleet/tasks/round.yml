---
- name: Wait for a task that continues in the background
  dbfleet.upgrade.fleet_step: {step: fleet.open_round}
  timeout: 0
  run_once: true
  delegate_to: localhost
  delegate_facts: true

- name: Run the round, whatever happens to other nodes
  block:
    - name: Run the round
      block:
        - name: Resume the node if its task has ended
          ansible.builtin.include_tasks: resume.yml
          when: __fleet_replays and not __fleet_is_set_aside

      rescue:
        - name: Handle a failure that the procedure has not recorded
          ansible.builtin.import_tasks: unrecorded_failure.yml

  rescue:
    - name: Handle a failure that the procedure has not recorded
      ansible.builtin.import_tasks: unrecorded_failure.yml
