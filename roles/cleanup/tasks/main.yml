---
- name: Validate fleet_accept
  dbfleet.upgrade.fleet_step: {step: fleet.check_accept}
  any_errors_fatal: true

- name: Measure what earlier changes left
  dbfleet.upgrade.fleet_step: {step: cleanup.measure}
  register: __cleanup_measured
  vars:
    __cleanup_outside: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default('all')) | difference(ansible_play_hosts_all)
      if ansible_limit | default('') else [] }}"

- name: Check that no upgraded server rejects clients
  dbfleet.upgrade.fleet_step: {step: fleet.check_clients_before_cleanup}
  register: __cleanup_clients

# Not an empty loop: ansible-core 2.22 prints a deprecation warning if its result is read from hostvars.
- name: Check the cluster members that the limit excludes
  ansible.builtin.include_tasks: peers.yml
  when: __cleanup_measured.state_dirs | length > 0

- name: List what would be removed, and what could not be checked
  ansible.builtin.debug:
    msg: "{{ __cleanup_measured.lines + __cleanup_clients.lines }}"
  when: (__cleanup_measured.lines + __cleanup_clients.lines) | length > 0

- name: Remove backups, snapshots and staged packages, if every change in the cluster is finished and verified
  dbfleet.upgrade.fleet_step: {step: cleanup.remove}
  register: __cleanup_removed

- name: List what was removed
  ansible.builtin.debug:
    msg: "{{ __cleanup_removed.lines }}"
  when: __cleanup_removed.lines | length > 0
