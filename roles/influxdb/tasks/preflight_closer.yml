---
- name: Check what the upgrade would change
  ansible.builtin.include_tasks: preflight_change.yml
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_node.version != fleet_target_version

- name: Look for copies of metadata that is lost
  ansible.builtin.include_tasks: lost.yml
  when: "'metastore-lost' in fleet_findings | map(attribute='id')"

- name: Check for the way back
  ansible.builtin.include_tasks: preflight_back.yml
  when:
    - hostvars['localhost'].fleet_run.direction != 'upgrade'
    - influxdb_node.settings is not none

- name: Check the snapshot that is to be restored
  ansible.builtin.include_tasks: preflight_restore.yml
  when:
    - influxdb_restores
    - influxdb_node.settings is not none
    - (fleet_kept.unfinished or fleet_kept.last) is not none

- name: Look for what the node held before a change that was never proved
  ansible.builtin.include_tasks: unproved.yml
  when: influxdb_unproved | length > 0
