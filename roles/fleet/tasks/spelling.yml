---
- name: Warn about misspelled variables
  ansible.builtin.debug:
    msg: "{{ __fleet_spelling }}"
  when: __fleet_spelling | length > 0
  run_once: true
  vars:
    __fleet_spelling: "{{ query('ansible.builtin.varnames', '_') | dbfleet.upgrade.fleet('spelling_warning', hostvars, ansible_play_hosts_all) }}"
