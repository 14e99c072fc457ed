---
- name: Wait for the soak time
  ansible.builtin.pause:
    seconds: "{{ hostvars['localhost'].fleet_wave_timing.soak }}"
  when: hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Check the peers
  ansible.builtin.import_tasks: peers.yml
  vars:
    __fleet_peers: "{{ fleet_peers | dbfleet.upgrade.fleet('peers_to_check', fleet_plan_node.after if hostvars['localhost'].fleet_wave_timing.soak else []) }}"

- name: Hold the node back if a peer is busy or unhealthy
  ansible.builtin.set_fact:
    fleet_outcome: "{{ __fleet_peer_findings | dbfleet.upgrade.fleet('peer_gate', fleet_accept) }}"
