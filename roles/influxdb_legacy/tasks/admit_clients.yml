---
# The new version listens on a temporary port until the shard spaces exist.
- name: Check whether the temporary configuration is active
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_config_path }}"
  register: __influxdb_legacy_served
  no_log: true

- name: Create the shard spaces on the first node
  ansible.builtin.include_tasks: shard_spaces.yml
  when:
    - influxdb_legacy_closed | bool
    - inventory_hostname == influxdb_legacy_first

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['shard spaces'] }}"

- name: Require the shard spaces before any member continues
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: shard spaces

# From here on the new version acknowledges writes.
- name: Disable automatic rollback
  ansible.builtin.set_fact:
    fleet_standing: "{{ influxdb_legacy_standing }}"

- name: Restore the original configuration
  ansible.builtin.include_tasks: place_config.yml
  vars:
    influxdb_legacy_source: "{{ influxdb_legacy_own_config }}"
  when: influxdb_legacy_closed | bool

- name: Query the server on its client port
  ansible.builtin.include_tasks: query_server.yml

- name: Restart with the original configuration
  ansible.builtin.include_tasks: restart.yml
  when: __influxdb_legacy_info.version is not defined
