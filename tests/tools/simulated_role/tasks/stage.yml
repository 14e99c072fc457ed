---
- name: Stage, as slowly or as badly as the test asks
  ansible.builtin.raw: touch {{ fleet_state_dir }}/staged; {{ staging | default('true') }}
  changed_when: true
