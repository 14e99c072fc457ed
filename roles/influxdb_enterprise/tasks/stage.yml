---
- name: Undo the drain of an interrupted run
  ansible.builtin.include_tasks: undrain.yml
  when:
    - influxdb_enterprise_node.out | length > 0
    - influxdb_enterprise_node.resume is none

- name: Record the verdict of an unverified earlier change
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: save_earlier_verdict
    rolespec_validate: false
  when: influxdb_unproved | length > 0

- name: Stage the new and the rollback package
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ influxdb_enterprise_node.package.name }}"
      from: "{{ influxdb_enterprise_node.version }}"
      sha256: "{{ fleet_packages.new.sha256 | default('') }}"

- name: Check that the new version reads the settings with the same effect
  ansible.builtin.include_tasks: predict_service.yml
  vars:
    influxdb_enterprise_next: "{{ fleet_new_package }}"
  when: influxdb_enterprise_node.resume is none

# Queries on mixed versions can be incomplete, so a resumed run keeps the earlier baseline.
- name: Copy configuration, unit and environment files and the metadata directory
  dbfleet.upgrade.node_copies:
    paths: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('files_of_service') }}"
    dest: "{{ influxdb_enterprise_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if influxdb_enterprise_node.resume is none
      and influxdb_enterprise_nodes | dbfleet.upgrade.influxdb_enterprise('started_uniform') else omit }}"
  register: __influxdb_enterprise_copies

- name: Back up the data of the cluster
  ansible.builtin.include_tasks: backup_cluster.yml
  when:
    - influxdb_enterprise_backs_up
    - influxdb_enterprise_node.resume is none
  vars:
    influxdb_enterprise_data_dir: "{{ influxdb_enterprise_backup_dir }}/data"
    influxdb_enterprise_check_only: false

- name: Check for an existing baseline
  ansible.builtin.stat:
    path: "{{ influxdb_enterprise_backup_dir }}/fingerprint.json"
  register: __influxdb_enterprise_fingerprint

- name: Save the baseline of a data node, or find that of an interrupted run
  ansible.builtin.include_tasks: data_node_step.yml
  vars:
    influxdb_enterprise_step: "{{ 'snapshots' if __influxdb_enterprise_fingerprint.stat.exists else 'baseline' }}"
    influxdb_enterprise_step_host: "{{ inventory_hostname }}"
  when: influxdb_enterprise_node.kind == 'data'
