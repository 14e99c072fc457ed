---
- name: Check the variable names
  ansible.builtin.import_tasks: spelling.yml

# A package URL may hold credentials. Input errors appear in the report.
- name: Select the hosts and validate their settings
  ansible.builtin.set_fact:
    fleet_start: "{{ __fleet_new_run | dbfleet.upgrade.fleet('start', hostvars, __fleet_selection) }}"
    fleet_run: "{{ __fleet_new_run }}"
    fleet_planned: []
    fleet_queue: []
    fleet_locked: []
  run_once: true
  no_log: true
  delegate_to: localhost
  delegate_facts: true
  vars:
    __fleet_new_run:
      id: "{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ 99999 | random }}"
      started: "{{ now().timestamp() }}"
      path: "{{ fleet_path }}"
      direction: "{{ fleet_direction | default('upgrade') }}"
      check: "{{ ansible_check_mode }}"
    __fleet_selection:
      matched: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group)) }}"
      limit: "{{ ansible_play_hosts_all if ansible_limit | default('') else [] }}"
      group: "{{ groups[fleet_group | default('all')] | default([]) }}"
      named: "{{ fleet_hosts is defined or ansible_limit | default('', true) | length > 0 }}"
      # AWX runs the slices of a job as a workflow that has the job template's name.
      awx_sliced: "{{ awx_workflow_job_name is defined and awx_workflow_job_name == awx_job_template_name | default('') }}"
      report_dir: "{{ fleet_report_dir }}"

- name: Read the package
  dbfleet.upgrade.fleet_package:
    package: "{{ item.package }}"
    cache_dir: "{{ __fleet_start.settings.cache_dir }}"
    expect_version: "{{ item.version }}"
  loop: "{{ __fleet_start.packages }}"
  loop_control:
    label: "{{ item.version or 'package' }}"
  register: __fleet_packages_read
  failed_when: false
  run_once: true
  no_log: true

- name: Share the settings and packages with all nodes
  ansible.builtin.set_fact:
    fleet_asked_hosts: "{{ __fleet_start.hosts }}"
    fleet_settings: "{{ __fleet_start.settings }}"
    fleet_packages_read:
      results: "{{ __fleet_packages_read.results }}"
    fleet_input_error: "{{ __fleet_start.error or __fleet_packages_read.results | rejectattr('source', 'defined')
      | map('dbfleet.upgrade.fleet', 'reason') | unique | join(' ') }}"
  run_once: true
  no_log: true
  delegate_to: localhost
  delegate_facts: true
