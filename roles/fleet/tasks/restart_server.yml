---
# A product's phase restart imports this once the node is out of service.
# With include_role, the steps would lack the defaults that the product's role gets from a dependency.
- name: Stop the server if the hook is due
  dbfleet.upgrade.fleet_step: {step: fleet.stop_for_hook}

- name: Run the while_stopped hook
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: hook
    rolespec_validate: false
  vars:
    fleet_hook: while_stopped
  when: fleet_runs_stop_hook

- name: Restart the server
  dbfleet.upgrade.fleet_step: {step: fleet.restart_server}
