---
- name: Disable Puppet
  ansible.builtin.command: puppet agent --disable "database upgrade"
  changed_when: true
