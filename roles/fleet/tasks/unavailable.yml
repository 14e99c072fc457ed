---
- name: Recover the node through its API
  ansible.builtin.include_role:
    name: dbfleet.upgrade.{{ fleet_remote_role }}
    tasks_from: remote
  when:
    - fleet_unreachable | length > 0
    - fleet_remote_role | default('') | length > 0

- name: Check whether the run that holds the lock is alive
  dbfleet.upgrade.node_lock:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ __fleet_run.id }}"
    target: "{{ (fleet_target_version if __fleet_has_target else '') or omit }}"
    break_lock: "{{ fleet_break_lock | bool }}"
  check_mode: true
  changed_when: false
  failed_when: false
  register: __fleet_lock
  when: fleet_unreachable | length == 0
  vars:
    # A migration takes its target version from the new cluster.
    __fleet_has_target: "{{ __fleet_run.direction == 'upgrade' and not fleet_path | dbfleet.upgrade.fleet('moves') }}"

- name: Report the lock
  when: __fleet_lock.reason is defined
  block:
    - name: Add the lock to the findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ [__fleet_lock | dbfleet.upgrade.fleet('unseen')] }}"

    - name: Show the lock
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: preflight
        state: failed
        detail: "{{ fleet_node | dbfleet.upgrade.fleet('detected', fleet_findings) }}"
        write: false

- name: Skip the node
  ansible.builtin.meta: end_host
  when: fleet_unreachable | length > 0 or fleet_findings | length > 0
