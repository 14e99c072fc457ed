---
- name: Enable Puppet
  ansible.builtin.command: puppet agent --enable
  changed_when: true
