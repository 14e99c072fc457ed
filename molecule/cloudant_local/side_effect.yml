---
# Runs after the upgrade and records the state that the second run must not change.
- name: Record the state before the second run
  hosts: cloudant_db:cloudant_lb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: List files and processes
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ effects.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/effects-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost
