---
- name: Prepare
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  vars:
    clusters:
      old: "{{ hostvars['db1'].ansible_host }}"
      new: "{{ hostvars['db3'].ansible_host }}"
  tasks:
    - name: Fill the old cluster
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ molecule_scenario_directory }}/data.py", "{{ clusters.old }}"]
      changed_when: true

    - name: Save the cluster addresses for the verifier
      ansible.builtin.copy:
        content: "{{ clusters | to_json }}"
        dest: "{{ molecule_ephemeral_directory }}/clusters.json"
        mode: "0644"

    - name: Generate load during the migration
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: ["{{ clusters.old }}", "{{ clusters.new }}"]
