---
- name: Prepare
  hosts: cloudant_db
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Add custom settings
      ansible.builtin.lineinfile:
        path: /opt/couchdb/etc/{{ item.file }}
        line: "{{ item.line }}"
        create: true
        owner: couchdb
        group: couchdb
        mode: "0640"
      loop:
        - {file: local.ini, line: "; ours"}
        - {file: local.d/ours.ini, line: "[log]"}
        - {file: local.d/ours.ini, line: "level = warning"}
        - {file: vm.args, line: "# ours"}
        - {file: vm.args.dpkg-old, line: "# of an upgrade by hand, long ago"}

    - name: Apply the settings
      ansible.builtin.systemd_service:
        name: couchdb
        state: restarted

    - name: Wait for the cluster and list each node's documents
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ molecule_scenario_directory }}/../shared/holdings.py", "{{ ansible_host }}", "3"]
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings-{{ inventory_hostname }}.json"
        mode: "0644"
      delegate_to: localhost

    - name: Read the configuration
      ansible.builtin.script: configuration.sh
      changed_when: false
      register: configuration

    - name: Save the configuration for the verifier
      ansible.builtin.copy:
        content: "{{ configuration.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/configuration-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

- name: Generate load during the upgrade
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the clients
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: "{{ (groups['cloudant_lb'] + groups['cloudant_db']) | map('extract', hostvars, 'ansible_host') }}"
