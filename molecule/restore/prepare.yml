---
- name: Prepare
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Create the directory for backups
      ansible.builtin.file:
        path: "{{ fleet_backup_dir }}"
        state: directory
        mode: "0755"

    - name: Flush the cache every second, so that the server compacts
      ansible.builtin.replace:
        path: /etc/influxdb/influxdb.conf
        regexp: "^  # cache-snapshot-memory-size = .*$"
        replace: "  cache-snapshot-memory-size = 100"

    - name: Apply the setting
      ansible.builtin.systemd_service:
        name: influxdb
        state: restarted

    - name: Keep the configuration for the verifier
      ansible.builtin.command: cp -a /etc/influxdb /root/configuration
      changed_when: true

- name: Write and delete during the backup
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the clients
      ansible.builtin.import_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: ["{{ hostvars.influx1.ansible_host }}"]

- name: Back up and upgrade
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb
  vars:
    fleet_hook_before_node: "{{ molecule_scenario_directory }}/tasks/before_node.yml"

- name: Lose the server
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Stop it
      ansible.builtin.systemd_service:
        name: influxdb
        state: stopped

    - name: Destroy its data, its configuration and the state directory
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: [/var/lib/influxdb, /etc/influxdb, /var/lib/dbfleet]
