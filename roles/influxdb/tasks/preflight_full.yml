---
- name: Run the upgrade checks
  ansible.builtin.include_tasks: preflight_upgrade.yml
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_node.version != fleet_target_version or fleet_node.revision is defined

- name: Search for copies of the lost metastore
  ansible.builtin.include_tasks: find_metastore_copies.yml
  when: "'metastore-lost' in fleet_findings | map(attribute='id')"

- name: Run the rollback checks
  ansible.builtin.include_tasks: preflight_rollback.yml
  when:
    - hostvars['localhost'].fleet_run.direction != 'upgrade'
    - influxdb_node.settings is not none

- name: Check the settings that were made since the upgrade
  ansible.builtin.include_tasks: rollback_config.yml
  when:
    - influxdb_rollback_is_staged
    - fleet_kept.last is not none

- name: Check the snapshot that is to be restored
  ansible.builtin.include_tasks: preflight_restore.yml
  when:
    - influxdb_restores
    - influxdb_node.settings is not none
    - (fleet_kept.unfinished or fleet_kept.last) is not none

- name: Verify an earlier, unverified change
  when: influxdb_unproved | length > 0
  block:
    - name: Compare the service with the baseline of that change
      ansible.builtin.include_tasks: service.yml
      vars:
        influxdb_service_state: compared
        influxdb_backup_dir: "{{ fleet_state_dir }}/backup/{{ influxdb_unproved.id }}"

    - name: Record what it changed in the service
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + fleet_service.findings }}"

    - name: Compare the data
      ansible.builtin.include_tasks: verify_earlier_change.yml
