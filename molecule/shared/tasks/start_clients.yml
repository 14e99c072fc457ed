---
# Runs the scenario's clients.py until end_clients.yml. clients_of: its additional arguments.
- name: Create the flag file that keeps the clients running
  ansible.builtin.copy:
    content: ""
    dest: "{{ molecule_ephemeral_directory }}/clients-go-on"
    mode: "0644"

- name: Start the clients
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-B', molecule_scenario_directory ~ '/clients.py',
      molecule_ephemeral_directory ~ '/clients-go-on', molecule_ephemeral_directory ~ '/clients.json'] + clients_of }}"
    stdin: "{{ clients_stdin | default(omit) }}"
  async: 1800
  poll: 0
  changed_when: true
