---
# Goes on only where every node that changes at once with this one came as far as fleet_step.
- name: See who did not come as far
  ansible.builtin.set_fact:
    __fleet_behind: "{{ __fleet_plan | dbfleet.upgrade.fleet('turn', inventory_hostname)
      | dbfleet.upgrade.fleet('behind', hostvars, fleet_step) }}"

- name: Fail unless all are there
  ansible.builtin.fail:
    msg: >-
      The nodes of the cluster change together, and {{ __fleet_behind | join(', ') }} did not get there ({{ fleet_step }}).
  when: __fleet_behind | length > 0
