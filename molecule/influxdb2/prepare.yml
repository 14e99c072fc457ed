---
- name: Prepare
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Save the metadata of the 2.x node for the verifier
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -B
          - "{{ molecule_scenario_directory }}/save_metadata.py"
          - "{{ hostvars.influx1.ansible_host }}"
          - "{{ molecule_ephemeral_directory }}/metadata.json"
      changed_when: true

    - name: Start the clients
      ansible.builtin.import_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: >-
          {{ groups.influxdb | map('extract', hostvars, 'ansible_host')
             | zip(groups.influxdb | map('extract', hostvars, 'lab_model')) | flatten }}
