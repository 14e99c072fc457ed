---
# Runs the hook fleet_hook. A failure becomes the node's outcome.
- name: Run a hook
  block:
    - name: Record the start of the hook
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_hook }}"
        state: started
        detail: "{{ fleet_wish.hooks[fleet_hook] }}"

    - name: Include the hook's tasks
      ansible.builtin.include_tasks: "{{ fleet_hook_files[fleet_hook] }}"

    - name: Record the end of the hook
      dbfleet.upgrade.node_journal:
        state_dir: "{{ fleet_state_dir }}"
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_hook }}"
        state: ok
        detail: "{{ fleet_wish.hooks[fleet_hook] }}"
  rescue:
    - name: Record the failure of the hook
      ansible.builtin.set_fact:
        fleet_outcome: "{{ fleet_outcome | dbfleet.upgrade.fleet('after_hook_failure', fleet_hook, __fleet_hook_error) }}"
        fleet_hooks_failed: "{{ fleet_hooks_failed + [fleet_hook] }}"
      vars:
        __fleet_hook_error: "{{ ansible_failed_result | dbfleet.upgrade.fleet('hook_reason', fleet_hook,
          ansible_failed_task.name or ansible_failed_task.action, ansible_failed_task.no_log) }}"

    - name: Show the failure of the hook
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: "{{ fleet_hook }}"
        state: failed
        detail: "{{ fleet_wish.hooks[fleet_hook] }}"
        write: false
