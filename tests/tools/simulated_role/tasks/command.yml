---
- name: Run a command
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  vars:
    __fleet_command: cd {{ fleet_state_dir }}; {{ commands[command_number] }}
