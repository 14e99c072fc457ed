---
# For the plays that connect to no node. Ansible renders a host's login before each task, even if the task connects
# nowhere. What the group "all" says about logins may be valid only for the nodes, so these values take its place.
# Of an option's several names, Ansible renders only the one that is listed here.
ansible_connection: local
ansible_python_interpreter: "{{ ansible_playbook_python }}"
ansible_ssh_host: localhost
ansible_ssh_port: 22
ansible_ssh_user: ""
ansible_ssh_pass: ""
ansible_ssh_private_key_file: ""
ansible_ssh_timeout: 10
ansible_ssh_pipelining: false
ansible_pipelining: false
ansible_become: false
ansible_become_method: sudo
ansible_become_user: root
ansible_become_password: ""
ansible_become_exe: sudo
ansible_become_flags: ""
ansible_shell_type: sh
ansible_shell_executable: /bin/sh
ansible_remote_tmp: ~/.ansible/tmp
ansible_async_dir: ~/.ansible_async
