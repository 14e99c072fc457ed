---
- name: Wait for the soak time
  ansible.builtin.pause:
    seconds: "{{ hostvars['localhost'].fleet_wave_timing.soak }}"
  when: hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Hold the node back if a peer is busy or unhealthy
  ansible.builtin.import_tasks: peers.yml
