---
# Sends a command to the clients. Later runs of the scenario have no clients.
- name: Redirect the clients
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  vars:
    orders: "{{ molecule_ephemeral_directory }}/clients-go-on"
  tasks:
    - name: Look for clients
      ansible.builtin.stat:
        path: "{{ orders }}"
      register: clients

    - name: Send the command to the clients
      ansible.builtin.copy:
        content: "{{ clients_are_to }}"
        dest: "{{ orders }}"
        mode: "0644"
      when: clients.stat.exists

    - name: Wait for the clients to comply
      ansible.builtin.wait_for:
        path: "{{ orders }}.resting"
        state: "{{ (clients_are_to == 'rest') | ternary('present', 'absent') }}"
        timeout: 150
      when: clients.stat.exists
