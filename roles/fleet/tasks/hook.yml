---
# Runs the hook fleet_hook. A failure becomes the node's outcome.
- name: Run a hook
  block:
    - name: Record the start of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.enter_hook}

    - name: Include the hook's tasks
      ansible.builtin.include_tasks: "{{ fleet_hook_files[fleet_hook] }}"

    - name: Record the end of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.record_hook}
  rescue:
    - name: Record the failure of the hook
      dbfleet.upgrade.fleet_step: {step: fleet.record_hook_failure}
