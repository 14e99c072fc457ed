---
- name: Collect the node's settings
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: settings
    public: true

- name: Start the run
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: start
    rolespec_validate: false

- name: Refuse invalid input
  dbfleet.upgrade.fleet_step: {step: backup.begin}
  run_once: true

- name: Back up a selected node
  when: inventory_hostname in hostvars['localhost'].fleet_selected_hosts
  become: true
  block:
    - name: Look for the host's servers
      ignore_unreachable: true
      block:
        - name: Identify the products
          dbfleet.upgrade.fleet_step: {step: backup.connect}

      rescue:
        - name: Record the refusal
          dbfleet.upgrade.fleet_step: {step: backup.record_failure}

    # Hosts with the same item share an include. So a cluster's members stay together, and a host has one backup at a time.
    - name: Back up the servers of each product
      ansible.builtin.include_tasks: server.yml
      loop: "{{ __fleet_servers_turns }}"
      loop_control:
        loop_var: __fleet_turn

- name: Show the results, and save them as backup.json
  dbfleet.upgrade.fleet_step: {step: backup.report}
  run_once: true

- name: Fail unless the node is backed up
  dbfleet.upgrade.fleet_step: {step: backup.require_success}
