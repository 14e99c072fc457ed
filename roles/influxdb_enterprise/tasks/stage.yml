---
- name: Put a node back into the balancers that a run which died took out, and did not change
  ansible.builtin.include_tasks: serve.yml
  when:
    - influxdb_enterprise_node.out | length > 0
    - influxdb_enterprise_node.resume is none

- name: Settle what an earlier change left unproved
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: settle
    rolespec_validate: false
  when: influxdb_unproved | length > 0

- name: Stage both releases
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ influxdb_enterprise_node.package.name }}"
      from: "{{ influxdb_enterprise_node.version }}"
      sha256: "{{ influxdb_enterprise_offer.sha256 | default('') }}"

# While data nodes have different releases, as a run leaves them that was cut off, some answers of a cluster lack something. What was counted
# before that run counts then.
- name: See whether all data nodes have one release
  ansible.builtin.set_fact:
    influxdb_enterprise_is_uniform: "{{ influxdb_enterprise_nodes | dbfleet.upgrade.influxdb_enterprise('started_uniform') }}"

- name: Copy configuration, unit and environment files and the metadata folder
  dbfleet.upgrade.node_copies:
    paths: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('files_of_service') }}"
    dest: "{{ influxdb_enterprise_backup_dir }}/files"
    attempt: "{{ hostvars['localhost'].fleet_run.id if influxdb_enterprise_node.resume is none and influxdb_enterprise_is_uniform else omit }}"
  register: __influxdb_enterprise_copies

- name: Back up the data of the cluster
  ansible.builtin.include_tasks: data.yml
  when:
    - influxdb_enterprise_backs_up
    - influxdb_enterprise_node.resume is none
  vars:
    influxdb_enterprise_data_dir: "{{ influxdb_enterprise_backup_dir }}/data"
    influxdb_enterprise_is_trial: false

- name: See whether it was counted what the cluster holds
  ansible.builtin.stat:
    path: "{{ influxdb_enterprise_backup_dir }}/fingerprint.json"
  register: __influxdb_enterprise_counted

- name: Save the baseline of a data node, or find that of an interrupted run
  ansible.builtin.include_tasks: count.yml
  vars:
    influxdb_enterprise_count: "{{ 'snapshots' if __influxdb_enterprise_counted.stat.exists else 'baseline' }}"
    influxdb_enterprise_counted: "{{ inventory_hostname }}"
  when: influxdb_enterprise_node.kind == 'data'
