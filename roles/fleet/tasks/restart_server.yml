---
# A product's phase restart includes this once the node is out of service.
- name: Stop the server if the hook is due
  dbfleet.upgrade.fleet_step: {step: fleet.stop_for_hook}

- name: Run the while_stopped hook
  ansible.builtin.include_tasks: hook.yml
  vars:
    fleet_hook: while_stopped
  when: fleet_runs_stop_hook

- name: Restart the server
  dbfleet.upgrade.fleet_step: {step: fleet.restart_server}
