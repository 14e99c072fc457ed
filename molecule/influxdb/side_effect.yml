---
- name: Stop changing the data
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Stop the clients
      ansible.builtin.import_tasks: ../shared/tasks/end_clients.yml

# Between the upgrade and the second run: what the second run must leave alone is written down.
- name: Remember
  hosts: influxdb
  gather_facts: false
  tasks:
    - name: Look at everything that a run can change
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: effects

    - name: Keep it for the verification
      ansible.builtin.copy:
        content: "{{ effects.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/effects-{{ inventory_hostname }}.txt"
        mode: "0644"
      delegate_to: localhost

    - name: Keep the report of the upgrade, which the second run replaces
      ansible.builtin.copy:
        src: "{{ fleet_report_dir }}/"
        dest: "{{ fleet_report_dir }}-upgrade/"
        mode: preserve
      delegate_to: localhost
      run_once: true
