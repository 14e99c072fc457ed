---
- name: Plan
  dbfleet.upgrade.fleet_plan:
    nodes: "{{ __fleet_start.hosts | dbfleet.upgrade.fleet('plan_nodes', hostvars) }}"
    options:
      direction: "{{ __fleet_run.direction }}"
      path: "{{ (fleet_path == 'auto') | ternary(none, fleet_path) }}"
      canary: "{{ __fleet_settings.canary | int }}"
      wave_limit: "{{ __fleet_settings.wave_limit | int }}"
      pause_after: "{{ __fleet_settings.pause_after | int }}"
      soak_time: "{{ __fleet_settings.soak_time | int }}"
      deadline: "{{ __fleet_settings.deadline | int }}"
    saved: "{{ omit if __fleet_settings.plan == 'artifact' else __fleet_settings.plan or omit }}"
    artifact: "{{ lookup('ansible.builtin.vars', __fleet_start.job, default={}) if __fleet_settings.plan == 'artifact' else omit }}"
    dest: "{{ __fleet_settings.report_dir }}/plan.json"
  register: __fleet_planning
  failed_when: false
  run_once: true

- name: Share the plan with all nodes
  ansible.builtin.set_fact:
    fleet_planning: "{{ __fleet_planning if 'plan' in __fleet_planning
      else {'verdict': 'refused', 'plan': __fleet_planning | dbfleet.upgrade.fleet('reason') | dbfleet.upgrade.fleet('refusal', __fleet_run.direction)} }}"
    fleet_planned: "{{ [] if ansible_check_mode or __fleet_settings.plan_only | bool or __fleet_planning.verdict | default('refused') == 'refused'
      else __fleet_planning.plan | dbfleet.upgrade.fleet('planned', hostvars) }}"
  run_once: true
  delegate_to: localhost
  delegate_facts: true

- name: Report a refused plan
  ansible.builtin.include_tasks: report.yml
  when: hostvars['localhost'].fleet_planning.verdict == 'refused'
  run_once: true
