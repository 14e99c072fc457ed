---
- name: Create
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Start the registry and podman's API
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ playbook_dir }}/machine.py", create]
      changed_when: true
