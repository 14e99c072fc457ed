---
- name: Run the upgrade checks
  ansible.builtin.include_tasks: preflight_upgrade.yml
  when: hostvars['localhost'].fleet_run.direction == 'upgrade'

- name: Run the rollback checks
  ansible.builtin.include_tasks: preflight_rollback.yml
  when: hostvars['localhost'].fleet_run.direction != 'upgrade'

- name: Check the change that is resumed or rolled back
  when: influxdb_legacy_begun | length > 0
  block:
    - name: Read the stored cluster members
      ansible.builtin.slurp:
        src: "{{ fleet_state_dir }}/backup/{{ influxdb_legacy_begun.id }}/cluster.json"
      register: __influxdb_legacy_cluster
      failed_when: false

    - name: Compare a temporary configuration with its staged copy
      ansible.builtin.stat:
        path: "{{ item }}"
      loop: "{{ [influxdb_legacy_config_path, influxdb_legacy_staged_config] if influxdb_legacy_closed | bool else [] }}"
      register: __influxdb_legacy_configs

    - name: Report missing members and an edited temporary configuration
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('absent', __influxdb_legacy_cluster
          | dbfleet.upgrade.influxdb_legacy('read_note'), __influxdb_legacy_configs.results)) }}"
