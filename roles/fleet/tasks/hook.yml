---
# Runs the hook fleet_hook. A failure becomes the node's outcome.
- name: Run a hook
  block:
    - name: Record the start of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.enter_hook}

    - name: Include the hook's tasks
      ansible.builtin.include_tasks: "{{ fleet_hook_files[fleet_hook] }}"
      when: not __fleet_replays
      vars:
        fleet_direction: "{{ __fleet_run.direction }}"
        __fleet_is_resumable: false

    # A replay leaves out the hook. With the same name, this task then repeats the result of either.
    - name: Record the result of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.record_hook}
  rescue:
    - name: Record the result of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.record_hook_failure}
