---
# Roles read a rollback's entry as that of the upgrade that it undoes.
- name: Select the node's entry in the plan
  ansible.builtin.set_fact:
    fleet_plan_node: "{{ __fleet_entry if __fleet_run.direction == 'upgrade' or __fleet_entry.state != 'upgrade'
      else __fleet_entry | dbfleet.upgrade.fleet('to_undo') }}"
  vars:
    __fleet_entry: "{{ __fleet_plan | dbfleet.upgrade.fleet('plan_node', inventory_hostname) }}"

- name: Prepare the node
  block:
    - name: Lock the node, and stage packages and configuration
      ansible.builtin.include_tasks: prepare.yml
      when: fleet_plan_node.state == 'upgrade' or fleet_kept.locked or fleet_hooks_pending

    - name: Verify a node that has nothing to do
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: verify
        rolespec_validate: false
      when: fleet_plan_node.state == 'nothing'

    - name: Record that the node is ready
      ansible.builtin.set_fact:
        fleet_ready: true
        fleet_outcome: "{{ (fleet_plan_node | dbfleet.upgrade.fleet('nothing_to_do')) if fleet_plan_node.state == 'nothing' else {} }}"

    - name: Repeat the hooks that an earlier run did not finish
      ansible.builtin.include_tasks: hooks_final.yml
      when: fleet_hooks_pending and fleet_plan_node.state == 'nothing'
      vars:
        __fleet_after_due: true

  rescue:
    - name: Record why the node is not ready
      ansible.builtin.set_fact:
        fleet_outcome:
          status: refused
          phase: stage
          reason: "{{ '' if 'What to do' in __fleet_reason else ansible_failed_task.name ~ ': ' }}{{ __fleet_reason }}"
      vars:
        __fleet_reason: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

    - name: Show why the node is not ready
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: stage
        state: failed
        detail: "{{ fleet_outcome.reason }}"
        write: false
