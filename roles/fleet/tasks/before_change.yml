---
- name: Hold the node back if a peer is busy or unhealthy
  ansible.builtin.include_tasks: peers.yml
  when:
    - fleet_outcome | length == 0
    - fleet_peers | length > 0 or hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Run the hooks before the change
  ansible.builtin.include_tasks: hooks_before.yml
  when: fleet_hook_files | length > 0 and __fleet_started
