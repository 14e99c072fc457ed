---
- name: Destroy
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Remove the Compose project and its images
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ playbook_dir }}/machine.py", destroy]
      changed_when: true
