---
- name: Require all members to be backed up
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: backed up

- name: Read the original configuration
  ansible.builtin.include_tasks: read_original_config.yml

- name: Mark the change as unfinished
  ansible.builtin.include_tasks: mark.yml

- name: Enable rollback
  ansible.builtin.set_fact:
    influxdb_legacy_stopped: "{{ 0 if influxdb_legacy_node.resume else now().timestamp() }}"
    fleet_swap: {outcome: begun, downtime: null, steps: [], notes: [], error: ""}

- name: Turn clients away and apply the writes that 0.7 has acknowledged
  ansible.builtin.include_tasks: apply_wal.yml
  when:
    - influxdb_legacy_migrates | bool
    - influxdb_legacy_members | map('extract', hostvars, ['influxdb_legacy_node', 'may_have_served']) | reject | length == 0

- name: Swap the package
  ansible.builtin.include_tasks: swap.yml
  when: influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('swap_due', fleet_plan_node)

- name: Record the completed step
  ansible.builtin.set_fact:
    fleet_steps: "{{ fleet_steps + ['changed'] }}"

- name: Require all members to run the new version
  ansible.builtin.include_role:
    name: dbfleet.upgrade.fleet
    tasks_from: together
    rolespec_validate: false
  vars:
    fleet_step: changed

- name: Create the shard spaces and admit clients
  ansible.builtin.include_tasks: admit_clients.yml
  when: influxdb_legacy_migrates | bool

- name: Record the downtime
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.influxdb_legacy('timed', influxdb_legacy_stopped | float, now().timestamp()) }}"

- name: Migrate the shards of 0.7
  ansible.builtin.include_tasks: migrate.yml
  when: influxdb_legacy_migrates | bool

- name: Record the upgrade result
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ fleet_plan_node.to }} is running, downtime {{ fleet_swap | dbfleet.upgrade.influxdb_legacy('downtime') }}{{
      __influxdb_legacy_migrated if influxdb_legacy_migrates | bool else '' }}"
    fleet_steps: "{{ fleet_steps + ['upgraded'] }}"
  vars:
    __influxdb_legacy_count: "{{ __influxdb_legacy_migration.progress.shards_done | default(0) }}"
    __influxdb_legacy_migrated: ", {{ __influxdb_legacy_count }} {{ 'shard' if __influxdb_legacy_count | int == 1 else 'shards' }} migrated"
