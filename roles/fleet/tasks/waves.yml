---
# Ansible groups the hosts of an include by loop item, and runs the groups in the order in which their first hosts report.
# The play lists its hosts by wave, and throttle keeps that order. Its first host attends every wave, and so puts them in order.
- name: Start the waves in order
  throttle: 1
  block:
    - name: Attend the node's waves
      ansible.builtin.include_tasks:
        file: upgrade.yml
        apply:
          throttle: 0
      # The loop is evaluated before a "when" on the playbook's import, so it must not fail without a run.
      # Unless that condition skips it, the included file then gives the usage error.
      loop: >-
        {{ [0] if hostvars['localhost'].fleet_queue is undefined
           else hostvars['localhost'].fleet_attendance[inventory_hostname] | default([]) }}
      loop_control:
        loop_var: fleet_wave
