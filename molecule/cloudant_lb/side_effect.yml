---
- name: Stop the load
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop the client
      ansible.builtin.include_tasks: ../shared/tasks/end_clients.yml

    - name: Keep the report of the upgrade, which the second run replaces
      ansible.builtin.copy:
        src: "{{ fleet_report_dir }}/"
        dest: "{{ fleet_report_dir }}-upgrade/"
        mode: preserve

- name: Record the state before the second run
  hosts: cloudant_lb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: List files and processes
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Read the start times of the services
      ansible.builtin.command: systemctl show haproxy keepalived --property MainPID # noqa: command-instead-of-module (nothing shows it)
      changed_when: false
      register: processes

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ effects.stdout_lines | reject('match', 'process ') | join('\n') }}\n{{ processes.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/effects-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost
