---
# Two runs that lock at the same moment see each other. The later run gives up, and the earlier one waits for that.
- name: Read the locks of the peers
  dbfleet.upgrade.node_lock:
    state_dir: "{{ __fleet_inspection.state_dir }}"
    run_id: "{{ __fleet_run.id }}"
    # A long backup does not renew the lock, so silence must not count as the end of another controller's run.
    ttl: 1000000000
    break_lock: "{{ fleet_break_lock | bool }}"
  delegate_to: "{{ item.name }}"
  loop: "{{ __fleet_peers }}"
  register: __fleet_peer_locks
  until: not fleet_entered or __fleet_peer_locks.held_by.run_id | default('') <= __fleet_run.id
  retries: 24
  delay: 5
  check_mode: true
  changed_when: false
  failed_when: false
  ignore_errors: true
  ignore_unreachable: true

- name: Read the state of the peers
  ansible.builtin.import_tasks: inspect_products.yml
  vars:
    __fleet_inspected: "{{ __fleet_peers }}"
