---
- name: Run in check mode
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Run the playbook with --check
      ansible.builtin.command:
        argv: [ansible-playbook, dbfleet.upgrade.cloudant_lb, --inventory, "{{ molecule_ephemeral_directory }}/inventory", --check]
      environment:
        ANSIBLE_FORCE_COLOR: "0"
        ANSIBLE_NOCOLOR: "1"
      changed_when: false
      register: check

    - name: Find the plan in its output
      ansible.builtin.assert:
        that: item in check.stdout
        fail_msg: "{{ item }} is not in the output: {{ check.stdout }}"
        quiet: true
      loop:
        - "lb1   balancers  2.6.12  2.6.13  haproxy  1     upgrade"
        - "lb2   balancers  2.6.12  2.6.13  haproxy  2     upgrade"
        - "Verdict: go. 2 nodes to be upgraded to 2.6.13 in 2 waves."

- name: Verify that check mode changed nothing
  hosts: cloudant_lb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Fail if the state directory exists
      ansible.builtin.stat:
        path: /var/lib/dbfleet
      register: state_folder
      failed_when: state_folder.stat.exists

- name: Send requests to the virtual address
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the client
      ansible.builtin.include_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: ["{{ hostvars.lb1.cloudant_lb_virtual_url }}"]
