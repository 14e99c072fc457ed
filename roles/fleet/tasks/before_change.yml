---
- name: Hold the node back if a peer is busy or unhealthy
  ansible.builtin.include_tasks: peers.yml
  when:
    - fleet_outcome | length == 0
    - fleet_peers | length > 0 or hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Note the rollout on the cluster members outside this run
  dbfleet.upgrade.fleet_step: {step: fleet.note_awaited_on_peer}
  delegate_to: "{{ item.name }}"
  loop: "{{ fleet_checked_peers | selectattr('name', 'in', fleet_peers | map(attribute='name') | list) | list }}"
  loop_control:
    label: "{{ item.name }}"
  when: fleet_outcome | length == 0 and __fleet_upgrades
  ignore_errors: true  # noqa: ignore-errors (an excluded member may refuse the login, and the peer check has judged that)
  ignore_unreachable: true

- name: Run the hooks before the change
  ansible.builtin.include_tasks: hooks_before.yml
  when: fleet_hook_files | length > 0 and __fleet_started
