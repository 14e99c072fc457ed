---
- name: Prepare
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Read the server's data
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -B
          - "{{ molecule_scenario_directory }}/../influxdb/holdings.py"
          - "{{ ansible_host }}"
          - "{{ influxdb_admin_user }}"
          - "{{ influxdb_admin_password }}"
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the data for the verification
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings.json"
        mode: "0644"
      delegate_to: localhost

- name: Join the cluster and roll back
  ansible.builtin.import_playbook: join.yml

- name: Generate writes
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the client
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: "{{ ['old1', 'data1', 'data2'] | map('extract', hostvars, 'ansible_host') }}"
        clients_stdin: "{{ hostvars.old1.influxdb_admin_user }}:{{ hostvars.old1.influxdb_admin_password }}"
