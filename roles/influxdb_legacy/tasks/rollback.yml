---
- name: Read the original configuration
  ansible.builtin.include_tasks: read_original_config.yml

- name: Prepare the rollback of a finished upgrade
  when: influxdb_legacy_node.resume is none and not fleet_failure
  block:
    - name: Record the service
      ansible.builtin.include_tasks: service.yml
      vars:
        influxdb_legacy_service_state: recorded
      when: influxdb_legacy_node.server is not none

    - name: Mark the change as unfinished
      ansible.builtin.include_tasks: mark.yml

- name: Record the start of the downtime
  ansible.builtin.set_fact:
    influxdb_legacy_stopped: "{{ now().timestamp() }}"
  when:
    - influxdb_legacy_stopped | float == 0
    - influxdb_legacy_node.resume is none

- name: Stop every node of the cluster
  ansible.builtin.include_tasks: stop.yml
  when: influxdb_legacy_members | length > 1

- name: Check whether the swap began
  ansible.builtin.stat:
    path: "{{ influxdb_legacy_backup_dir }}/swap/before.json"
  register: __influxdb_legacy_begun

- name: Restore the old version
  ansible.builtin.include_tasks: restore.yml
  when: __influxdb_legacy_begun.stat.exists

- name: Restore the original configuration of a node that was only restarted
  ansible.builtin.include_tasks: place_config.yml
  vars:
    influxdb_legacy_source: "{{ influxdb_legacy_own_config }}"
  when: not __influxdb_legacy_begun.stat.exists and influxdb_legacy_closed | bool

- name: Start a node that was only stopped
  ansible.builtin.include_tasks: restart.yml
  when: not __influxdb_legacy_begun.stat.exists

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['rolled back'] }}"

- name: Require all members to be rolled back
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: rolled back

- name: Check that the old version responds
  ansible.builtin.include_tasks: require_version.yml
  vars:
    influxdb_legacy_wanted: "{{ fleet_plan_node.from }}"

- name: Record the downtime
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb_legacy('timed', influxdb_legacy_stopped | float, now().timestamp()) }}"

- name: Compare the data with the baseline
  ansible.builtin.include_tasks: compare.yml

- name: Compare the service with the baseline
  ansible.builtin.include_tasks: service.yml
  vars:
    influxdb_legacy_service_state: compared

- name: Remove the upgrade marker and the verification record
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ influxdb_legacy_backup_dir }}/proved.json", "{{ influxdb_legacy_note }}"]
