---
- name: Prepare the node
  block:
    - name: Lock the node
      dbfleet.upgrade.fleet_step: {step: fleet.lock}

    - name: Stage what the path needs
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: "{{ 'stage' if __fleet_upgrades else 'stage_rollback' }}"
        rolespec_validate: false
      when:
        - fleet_plan_node.state == 'upgrade' and fleet_staging_wave == 0
        - __fleet_upgrades or (__fleet_run.direction == 'rollback' and fleet_node.stages_rollback | default(false))

    - name: Verify a node that has nothing to do
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: verify
        rolespec_validate: false
      when: fleet_plan_node.state == 'nothing'

    - name: Check the staged change
      dbfleet.upgrade.fleet_step: {step: fleet.finish_stage}
      when: fleet_staging_wave == 0

    # One condition for both, because even a skipped task costs a process for each host.
    - name: Repeat unfinished hooks, or write the full backup
      ansible.builtin.include_tasks: after_stage.yml
      when: (fleet_hooks_pending and fleet_plan_node.state == 'nothing') or fleet_backup_progress == 'due'

  rescue:
    - name: Record why the node is not ready
      dbfleet.upgrade.fleet_step: {step: fleet.record_stage_failure}
