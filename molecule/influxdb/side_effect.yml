---
- name: Stop changing the data
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the clients
      ansible.builtin.import_tasks: ../shared/tasks/end_clients.yml

# Runs after the upgrade and records the state that the second run must not change.
- name: Record the state before the second run
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: List files and processes
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ effects.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/effects-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

    - name: Keep the report of the upgrade, which the second run replaces
      ansible.builtin.copy:
        src: "{{ fleet_report_dir }}/"
        dest: "{{ fleet_report_dir }}-upgrade/"
        mode: preserve
      delegate_to: localhost
      run_once: true
