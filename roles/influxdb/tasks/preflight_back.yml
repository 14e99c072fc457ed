---
# Only the way back to 0.10 and 0.11 loses something: their metadata is that from before the upgrade. A change that did not
# end is undone without a question: its node may not serve at all.
- name: See which completed change would be undone
  ansible.builtin.set_fact:
    influxdb_undone: "{{ (none if fleet_kept.unfinished or not __influxdb_rollback else fleet_kept.last) or {} }}"
  vars:
    __influxdb_rollback: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' }}"

- name: See whether the new release has metadata of its own
  ansible.builtin.stat:
    path: "{{ influxdb_node.settings.meta_dir }}/meta.db"
  register: __influxdb_meta_db
  when: influxdb_undone.source | default('') | dbfleet.upgrade.influxdb('has_raft')

- name: Compare the metadata with what it was
  when: __influxdb_meta_db.stat.exists | default(false)
  block:
    - name: Read the note of the metadata's backup
      ansible.builtin.slurp:
        src: "{{ fleet_state_dir }}/backup/{{ influxdb_undone.id }}/metastore/verified.json"
      register: __influxdb_note_of_backup

    - name: Read both
      dbfleet.upgrade.influxdb_metastore_info:
        path: "{{ item }}"
      loop:
        - "{{ fleet_state_dir }}/backup/{{ influxdb_undone.id }}/metastore/{{ __influxdb_kept.attempt }}/{{ __influxdb_kept.file }}"
        - "{{ influxdb_node.settings.meta_dir }}/meta.db"
      loop_control:
        label: "{{ item | basename }}"
      register: __influxdb_metadata
      vars:
        __influxdb_kept: "{{ __influxdb_note_of_backup.content | b64decode | from_json }}"

    - name: Note what would be lost
      ansible.builtin.set_fact:
        fleet_findings: "{{ __influxdb_before | dbfleet.upgrade.influxdb('lost_on_the_way_back', __influxdb_now, influxdb_undone.source) }}"
      vars:
        __influxdb_before: "{{ __influxdb_metadata.results[0] }}"
        __influxdb_now: "{{ __influxdb_metadata.results[1] }}"

- name: Report the indexes that the rollback rebuilds
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings
      + (influxdb_node | dbfleet.upgrade.influxdb('rollback_index_findings', fleet_kept, hostvars['localhost'].fleet_run.direction)) }}"
