---
# The last task reads the addresses that the other members resolve in the first.
- name: Resolve the node's address, and inspect the package and the service
  dbfleet.upgrade.fleet_step: {step: cloudant_db.inspect_installation}

- name: Read the members' Erlang names, if their API does not report them
  dbfleet.upgrade.fleet_step: {step: cloudant_db.read_vm_args}
  loop: "{{ cloudant_db_unnamed_hosts }}"
  register: __cloudant_db_vm_args
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item }}"
  no_log: true

- name: Query the node
  dbfleet.upgrade.fleet_step: {step: cloudant_db.detect}

- name: Predict the next restart for the status
  dbfleet.upgrade.fleet_step: {step: cloudant_db.predict_restart}
  when: fleet_direction | default('') == 'status'
  no_log: true  # the configuration holds credentials
