---
- name: Run the upgrade checks
  ansible.builtin.include_tasks: preflight_upgrade.yml
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_node.version != fleet_target_version

- name: Search for copies of the lost metastore
  ansible.builtin.include_tasks: find_metastore_copies.yml
  when: "'metastore-lost' in fleet_findings | map(attribute='id')"

- name: Run the rollback checks
  ansible.builtin.include_tasks: preflight_rollback.yml
  when:
    - hostvars['localhost'].fleet_run.direction != 'upgrade'
    - influxdb_node.settings is not none

- name: Check the snapshot that is to be restored
  ansible.builtin.include_tasks: preflight_restore.yml
  when:
    - influxdb_restores
    - influxdb_node.settings is not none
    - (fleet_kept.unfinished or fleet_kept.last) is not none

- name: Verify an earlier, unverified change
  ansible.builtin.include_tasks: verify_earlier_change.yml
  when: influxdb_unproved | length > 0
