---
- name: Gate
  ansible.builtin.set_fact:
    fleet_entered: true
    # A comparison made before the change says nothing about the change.
    fleet_fingerprint: {}
    fleet_plan_node: "{{ __fleet_plan_node }}"
    fleet_outcome: "{{ __fleet_plan_node | dbfleet.upgrade.fleet('held', hostvars) }}"
  vars:
    __fleet_plan_node: "{{ hostvars['localhost'].fleet_planning.plan | dbfleet.upgrade.fleet('plan_node', inventory_hostname) }}"

- name: Upgrade
  ansible.builtin.include_tasks: node.yml
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - fleet_outcome | length == 0

- name: Go back
  ansible.builtin.include_tasks: undo.yml
  when:
    - hostvars['localhost'].fleet_run.direction != 'upgrade'
    - fleet_outcome | length == 0
