---
- name: Go on when every node of the cluster is done
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: upgraded

- name: Compare the data with what it was
  ansible.builtin.include_tasks: compare.yml
  vars:
    influxdb_legacy_copies: "{{ influxdb_legacy_backup_dir }}"

- name: Note on the node that this is proved
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_legacy_backup_dir }}/proved.json"
    content: "{{ fleet_fingerprint | to_json }}"

- name: Note that the change is over
  ansible.builtin.file:
    path: "{{ influxdb_legacy_note }}"
    state: absent

- name: Note that nothing is left to be mended
  ansible.builtin.set_fact:
    fleet_standing: ""
