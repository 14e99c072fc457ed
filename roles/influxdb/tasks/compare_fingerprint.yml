---
- name: Read the fingerprint from before the change
  ansible.builtin.slurp:
    src: "{{ influxdb_backup_dir }}/fingerprint.json"
  register: __influxdb_before
  failed_when: false

- name: Fail if there is nothing to compare with
  ansible.builtin.fail:
    msg: >-
      {{ influxdb_backup_dir }}/fingerprint.json, the fingerprint from before the change, is missing.
      What to do: compare the data manually, or roll back.
  when: __influxdb_before.content is not defined

- name: Take the same fingerprint again
  ansible.builtin.include_tasks: fingerprint.yml
  vars:
    influxdb_baseline: "{{ __influxdb_before.content | b64decode | from_json }}"
