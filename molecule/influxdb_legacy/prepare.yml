---
- name: Prepare
  hosts: influxdb_legacy
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Create an administrator, unless already created through the cluster's other node
      ansible.builtin.uri:
        url: http://{{ ansible_host }}:8086/cluster_admins
        method: POST
        url_username: root
        url_password: root
        force_basic_auth: true
        body_format: json
        body: {name: "{{ influxdb_legacy_admin_user }}", password: "{{ influxdb_legacy_admin_password }}"}
        return_content: true
      delegate_to: localhost
      register: created
      throttle: 1
      failed_when: created.status != 200 and 'already exists' not in created.content

    - name: Customize the configuration
      ansible.builtin.lineinfile:
        path: /opt/influxdb/shared/config.toml
        line: "# ours: {{ inventory_hostname }}"

    - name: Read the configuration
      ansible.builtin.script: configuration.sh
      changed_when: false
      register: configuration

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ configuration.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/configuration-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

    - name: Read the node's data
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ molecule_scenario_directory }}/holdings.py", "{{ ansible_host }}"]
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the data for the verifier
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings-{{ inventory_hostname }}.json"
        mode: "0644"
      delegate_to: localhost

- name: Generate writes and scan for password leaks
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the clients
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        addresses: "{{ groups['influxdb_legacy'] | map('extract', hostvars, 'ansible_host') }}"
        clients_of: "{{ groups['influxdb_legacy'] | zip(addresses) | map('join', '=') }}"
        clients_stdin: "{{ hostvars[groups['influxdb_legacy'][0]].influxdb_legacy_admin_password }}"
