---
- name: Lock the node
  dbfleet.upgrade.node_lock:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ __fleet_run.id }}"
    target: "{{ fleet_plan_node.to if __fleet_run.direction == 'upgrade' else omit }}"
    path: "{{ fleet_role }}"
    break_lock: "{{ fleet_break_lock | bool }}"
  register: fleet_lock

- name: Stage packages and configuration
  when: fleet_plan_node.state == 'upgrade'
  block:
    - name: Record the start of staging
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: stage
        state: started
        write: false

    - name: Stage what the path needs
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: "{{ 'stage' if __fleet_run.direction == 'upgrade' else 'stage_rollback' }}"
        rolespec_validate: false
      when: __fleet_run.direction == 'upgrade' or (__fleet_run.direction == 'rollback' and fleet_node.stages_rollback | default(false))

    - name: Check the staged change
      ansible.builtin.fail:
        msg: "{{ fleet_findings | dbfleet.upgrade.fleet('speaking_against', fleet_accept) | join('. ') }}."
      when: fleet_findings | dbfleet.upgrade.fleet('speaking_against', fleet_accept) | length > 0

    - name: Show that the node is ready
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: stage
        state: ok
        detail: "{{ fleet_staged_detail }}"
        write: false
