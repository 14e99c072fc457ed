---
- name: Signal the clients to stop
  ansible.builtin.file:
    path: "{{ molecule_ephemeral_directory }}/clients-go-on"
    state: absent

- name: Wait for the clients' results
  ansible.builtin.wait_for:
    path: "{{ molecule_ephemeral_directory }}/clients.json"
    timeout: 150
