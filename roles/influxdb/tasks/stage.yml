---
- name: Save the verdict of an earlier, unverified change
  ansible.builtin.include_tasks: save_earlier_verdict.yml
  when: influxdb_unproved | length > 0

- name: Stage the target and rollback packages
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ influxdb_package }}"
      from: "{{ influxdb_node.version }}"
      sha256: "{{ influxdb_offer.sha256 | default('') }}"

- name: Start the old version if a newer one was installed over raft.db
  ansible.builtin.include_tasks: start_old_version.yml
  when: influxdb_node.trap | length > 0

- name: Stage the configuration
  ansible.builtin.include_tasks: stage_config.yml
  when: influxdb_node.resume is none

- name: Try the restart
  ansible.builtin.include_tasks: trial_stage.yml
  when: influxdb_tries | bool
