---
- name: Prepare
  hosts: data*
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Read the data node's data
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ molecule_scenario_directory }}/../influxdb/holdings.py", "{{ ansible_host }}"]
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings-{{ inventory_hostname }}.json"
        mode: "0644"
      delegate_to: localhost

- name: Generate writes during the upgrade
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the clients
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: "{{ (['lb1'] + query('ansible.builtin.inventory_hostnames', 'data*')) | map('extract', hostvars, 'ansible_host') }}"
