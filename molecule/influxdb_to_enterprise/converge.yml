---
- name: Copy the data
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_to_enterprise

- name: Enable dual writes
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Keep the report of the first run
      ansible.builtin.copy:
        src: "{{ hostvars.old1.fleet_report_dir }}/"
        dest: "{{ hostvars.old1.fleet_report_dir }}-first/"
        mode: preserve
        force: false
      changed_when: false

    - name: Change the client's destinations
      ansible.builtin.copy:
        content: both
        dest: "{{ molecule_ephemeral_directory }}/clients-write-to"
        mode: "0644"
      changed_when: false

- name: Copy what was written meanwhile, and compare
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_to_enterprise

- name: Switch the client to the cluster
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Change the client's destinations
      ansible.builtin.copy:
        content: new
        dest: "{{ molecule_ephemeral_directory }}/clients-write-to"
        mode: "0644"
      changed_when: false

- name: Retire the server
  ansible.builtin.import_playbook: dbfleet.upgrade.influxdb_to_enterprise
  vars:
    influxdb_to_enterprise_finish: true
