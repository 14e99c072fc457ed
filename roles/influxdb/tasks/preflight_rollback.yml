---
# Only a rollback to 0.10 or 0.11 loses metadata. An unfinished change is rolled back unconditionally: its node may be down.
- name: Check whether meta.db exists
  ansible.builtin.stat:
    path: "{{ influxdb_node.settings.meta_dir }}/meta.db"
  register: __influxdb_meta_db
  when:
    - hostvars['localhost'].fleet_run.direction == 'rollback'
    - fleet_kept.unfinished is none
    - fleet_kept.last.source | default('') | dbfleet.upgrade.influxdb('has_raft')

- name: Compare the metadata with its backup
  when: __influxdb_meta_db.stat.exists | default(false)
  block:
    - name: Read the record of the metastore backup
      ansible.builtin.slurp:
        src: "{{ fleet_state_dir }}/backup/{{ fleet_kept.last.id }}/metastore/verified.json"
      register: __influxdb_backup_record

    - name: Read the backed-up and the current metastore
      dbfleet.upgrade.influxdb_metastore_info:
        path: "{{ item }}"
      loop:
        - "{{ fleet_state_dir }}/backup/{{ fleet_kept.last.id }}/metastore/{{ __influxdb_record.attempt }}/{{ __influxdb_record.file }}"
        - "{{ influxdb_node.settings.meta_dir }}/meta.db"
      loop_control:
        label: "{{ item | basename }}"
      register: __influxdb_metadata
      vars:
        __influxdb_record: "{{ __influxdb_backup_record.content | b64decode | from_json }}"

    - name: Report the metadata that the rollback loses
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (__influxdb_metadata.results[0] | dbfleet.upgrade.influxdb('lost_on_the_way_back',
          __influxdb_metadata.results[1], fleet_kept.last.source, influxdb_node.settings.requires_login)) }}"

# A server that is down does not wait for these checks, and a restored snapshot replaces the data that they read.
- name: Check the data before a requested rollback
  when:
    - hostvars['localhost'].fleet_run.direction == 'rollback'
    - fleet_kept.unfinished is none
    - fleet_kept.last is not none
  vars:
    __influxdb_unread: "{{ 'the snapshot replaces the current data' if influxdb_restores else '' if influxdb_node.server else 'the server does not respond' }}"
  block:
    - name: Check the data
      ansible.builtin.include_tasks: check_data.yml
      when: __influxdb_unread | length == 0

    - name: Report that the trial is left out
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + ({'msg': __influxdb_unread, 'reason': 'unsupported'}
          | dbfleet.upgrade.influxdb('trial_outcome', fleet_kept.last.source, [], 'auto')).findings }}"
      when: __influxdb_unread | length > 0

- name: Report the indexes that the rollback rebuilds
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings
      + (influxdb_node | dbfleet.upgrade.influxdb('rollback_index_findings', fleet_kept, hostvars['localhost'].fleet_run.direction,
      __influxdb_data | default({}))) }}"
