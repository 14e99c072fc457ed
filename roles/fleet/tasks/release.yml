---
- name: Check that the changed nodes are still healthy
  dbfleet.upgrade.fleet_step: {step: fleet.check_health}

- name: Release the lock
  dbfleet.upgrade.node_lock:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ __fleet_run.id }}"
    state: free
  ignore_unreachable: true
  when: fleet_lock | length > 0
