---
# Fails unless every node that changes together with this one has reached fleet_step.
- name: Find the nodes that have not reached this step
  ansible.builtin.set_fact:
    __fleet_behind: "{{ __fleet_plan | dbfleet.upgrade.fleet('turn', inventory_hostname)
      | dbfleet.upgrade.fleet('behind', hostvars, fleet_step) }}"

- name: Require that every node has reached this step
  ansible.builtin.fail:
    msg: >-
      The nodes of the cluster change together, and {{ __fleet_behind | join(', ') }} did not reach this step ({{ fleet_step }}).
  when: __fleet_behind | length > 0
