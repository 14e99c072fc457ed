---
- name: Record a comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: {level: points, before: {points: 1}, after: {points: 1}, differences: []}
