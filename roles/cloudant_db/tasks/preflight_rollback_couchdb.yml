---
- name: Read the recorded cluster state
  ansible.builtin.slurp:
    src: "{{ fleet_state_dir }}/backup/{{ fleet_kept.last.id }}/cluster.json"
  register: __cloudant_db_noted
  failed_when: false
  when: fleet_kept.last is not none

- name: Read the disk formats of the node's shards
  ansible.builtin.include_tasks: query_shards.yml
  vars:
    cloudant_db_all_shards: true
  when: fleet_kept.last is not none

- name: Check that the old version can read the data
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__cloudant_db_noted | dbfleet.upgrade.cloudant_db('read_note')
      | dbfleet.upgrade.cloudant_db('of_format', __cloudant_db_shards))
      + (__cloudant_db_config.files | dbfleet.upgrade.cloudant_db('of_written_formats', fleet_kept.last.source, fleet_kept.last.target)) }}"
  when: fleet_kept.last is not none
