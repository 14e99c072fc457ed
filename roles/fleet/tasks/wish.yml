---
# A playbook may import several runs, so nothing that an earlier run found may survive.
- name: Collect the settings and reset the results
  no_log: "{{ [fleet_package, fleet_rollback_package] | string is search('://[^ ]*[@?]') }}"
  vars:
    __fleet_package_version: from-package
  ansible.builtin.set_fact:
    fleet_wish:
      target_version: "{{ fleet_target_version }}"
      package: "{{ fleet_package }}"
      rollback_package: "{{ fleet_rollback_package }}"
      package_checksum: "{{ fleet_package_checksum }}"
      rollback_package_checksum: "{{ fleet_rollback_package_checksum }}"
      joins: "{{ influxdb_to_enterprise_method | default('') == 'join' }}"
      accept: "{{ fleet_accept }}"
      cluster_members: "{{ fleet_cluster_members }}"
      hooks:
        before_node: "{{ fleet_hook_before_node }}"
        after_node: "{{ fleet_hook_after_node }}"
        on_failure: "{{ fleet_hook_on_failure }}"
        always: "{{ fleet_hook_always }}"
      run:
        soak_time: "{{ fleet_soak_time }}"
        deadline: "{{ fleet_deadline }}"
        slice: "{{ fleet_slice }}"
        canary: "{{ fleet_canary }}"
        wave_limit: "{{ fleet_wave_limit }}"
        pause_after: "{{ fleet_pause_after }}"
        plan: "{{ fleet_plan }}"
        plan_only: "{{ fleet_plan_only }}"
        report_dir: "{{ fleet_report_dir }}"
        cache_dir: "{{ fleet_cache_dir }}"
    fleet_role: "{{ '' if fleet_path == 'auto' else fleet_path }}"
    fleet_node: {}
    fleet_packages: {new: {}, old: {}}
    fleet_kept: {}
    fleet_unprotected_conffiles: {}
    fleet_findings: []
    fleet_config: {}
    fleet_machine: ""
    fleet_unreachable: ""
    fleet_lock: {}
    fleet_plan_node: {}
    fleet_cleanup_record: {}
    fleet_peers: []
    fleet_hook_files: {}
    fleet_hooks_pending: false
    fleet_hooks_failed: []
    fleet_ready: false
    fleet_entered: false
    fleet_steps: []
    fleet_phases: [backup, upgrade, verify]
    fleet_waiting: ""
    fleet_phase_entered: ""
    fleet_phase_detail: ""
    fleet_staged_detail: ""
    fleet_new_package: {}
    fleet_old_package: {}
    fleet_displaced: []
    fleet_displaced_packages: []
    fleet_rollback_staged: {}
    fleet_backup: {}
    fleet_swap: {}
    fleet_standing: ""
    fleet_fingerprint: {}
    fleet_upgrade_fingerprint: {}
    fleet_service: {}
    fleet_untouched: false
    fleet_out_of_service: false
    fleet_failure: {}
    fleet_outcome: {}
