---
# Ansible groups the hosts of an include by loop item, and runs the groups in the order in which their first hosts report.
# The play lists its hosts by wave, and throttle keeps that order. A host therefore costs one include, however many waves there are.
- name: Start the waves in order
  throttle: 1
  block:
    - name: Join the node's wave
      ansible.builtin.include_tasks:
        file: upgrade.yml
        apply:
          throttle: 0
      # The loop is evaluated before a "when" on the playbook's import, so it must not fail without a run.
      # Unless that condition skips it, the included file then gives the usage error.
      loop: >-
        {{ [0] if hostvars['localhost'].fleet_queue is undefined
           else [fleet_plan_node.wave] if inventory_hostname in hostvars['localhost'].fleet_queue and fleet_ready
           else [] }}
      loop_control:
        loop_var: fleet_wave
