---
- name: Prepare the database nodes
  hosts: cloudant_db
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Add custom settings
      ansible.builtin.lineinfile:
        path: /opt/cloudant/etc/{{ item.file }}
        line: "{{ item.line }}"
        create: true
        owner: cloudant
        group: cloudant
        mode: "0640"
      loop:
        - {file: local.ini, line: "[log]"}
        - {file: local.ini, line: "level = warning"}
        - {file: certificate.pem, line: "of ours"}

    - name: Apply the settings
      ansible.builtin.command: /opt/cloudant/bin/cast node restart
      changed_when: true
      throttle: 1

    - name: Wait for the cluster and list each node's documents
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "-B"
          - "{{ molecule_scenario_directory }}/../shared/holdings.py"
          - "{{ ansible_host }}"
          - "3"
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings-{{ inventory_hostname }}.json"
        mode: "0644"
      delegate_to: localhost

    - name: Read the credentials
      ansible.builtin.script: credentials.sh
      changed_when: false
      register: credentials

    - name: Save the credentials for the verifier
      ansible.builtin.copy:
        content: "{{ credentials.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/credentials-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

- name: Prepare the load balancers
  hosts: cloudant_lb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Add a custom setting
      ansible.builtin.replace:
        path: /etc/haproxy/haproxy.cfg
        regexp: maxconn 512
        replace: maxconn 600

    - name: Apply the setting
      ansible.builtin.service:
        name: haproxy
        state: reloaded
