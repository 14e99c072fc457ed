---
- name: Select the peers
  dbfleet.upgrade.fleet_step: {step: fleet.select_peers}

# Two runs that lock at the same moment see each other. The later run gives up, and the earlier one waits for that.
- name: Read the locks of the peers
  dbfleet.upgrade.fleet_step: {step: fleet.read_peer_lock}
  delegate_to: "{{ item.name }}"
  loop: "{{ fleet_checked_peers }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fleet_peer_locks
  until: not fleet_entered or __fleet_peer_locks.held_by.run_id | default('') <= __fleet_run.id
  retries: 24
  delay: 5
  failed_when: false
  ignore_errors: true
  ignore_unreachable: true

- name: Read the state of the peers
  dbfleet.upgrade.fleet_step: {step: fleet.read_peer_state}
  delegate_to: "{{ item.name }}"
  loop: "{{ fleet_checked_peers }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fleet_peer_states
  failed_when: false
  ignore_errors: true
  ignore_unreachable: true

- name: Check that the peers are idle and healthy
  dbfleet.upgrade.fleet_step: {step: fleet.judge_peers}

- name: Name the peers that keep an older version
  dbfleet.upgrade.fleet_step: {step: fleet.find_lagging_peers}
  when: __fleet_upgrades and not fleet_entered
