---
- name: Look at the server as for an upgrade
  ansible.builtin.include_role:
    name: dbfleet.upgrade.influxdb
    tasks_from: detect
    rolespec_validate: false
    public: true

- name: Ask the cluster
  ansible.builtin.import_tasks: cluster.yml

- name: Read what an earlier run noted
  ansible.builtin.slurp:
    src: "{{ influxdb_to_enterprise_note }}"
  register: __influxdb_to_enterprise_noted
  failed_when: false

- name: Note what is to move, and where to
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_node | dbfleet.upgrade.influxdb_to_enterprise('moving', influxdb_api, __influxdb_to_enterprise_cluster,
      influxdb_to_enterprise_hosts, hostvars, __influxdb_to_enterprise_noted, __influxdb_to_enterprise_wishes) }}"
  vars:
    __influxdb_to_enterprise_wishes:
      databases: "{{ influxdb_to_enterprise_databases }}"
      replication: "{{ influxdb_to_enterprise_replication }}"

- name: Resume a run that was interrupted after it stopped the server
  when: influxdb_to_enterprise_move.stopped
  block:
    - name: Read the server's metadata from its files
      dbfleet.upgrade.influxdb_metastore_info:
        path: "{{ influxdb_to_enterprise_source.meta_dir }}/meta.db"
      register: __influxdb_to_enterprise_stored

    - name: Select the databases to migrate
      ansible.builtin.set_fact:
        influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_move
          | dbfleet.upgrade.influxdb_to_enterprise('with_metadata', __influxdb_to_enterprise_stored.metadata, influxdb_to_enterprise_databases) }}"

- name: Note what was detected
  ansible.builtin.set_fact:
    fleet_phases: "{{ ['finish'] if influxdb_to_enterprise_move.stopped else ['copy', 'compare', 'finish'] }}"
    fleet_node: "{{ fleet_node | combine({'package': none, 'disk_needed': 0, 'target_version': influxdb_to_enterprise_move.release,
      'moved': influxdb_to_enterprise_move.note.moved | default(false)}) }}"
