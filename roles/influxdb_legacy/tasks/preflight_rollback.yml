---
# If clients were never admitted, nothing can be lost and the server need not respond.
- name: Check what a rollback would lose
  when: influxdb_legacy_begun | length > 0
  vars:
    __influxdb_legacy_dir: "{{ fleet_state_dir }}/backup/{{ influxdb_legacy_begun.id }}"
  block:
    - name: Read the swap's backup record
      ansible.builtin.slurp:
        src: "{{ __influxdb_legacy_dir }}/swap/before.json"
      register: __influxdb_legacy_copied
      failed_when: false

    - name: Read the configuration from before the change
      ansible.builtin.slurp:
        src: "{{ __influxdb_legacy_dir }}/files{{ influxdb_legacy_config_path }}"
      register: __influxdb_legacy_earlier
      failed_when: false
      no_log: true

    - name: Find the 0.7 shards
      ansible.builtin.find:
        paths: "{{ influxdb_legacy_node.settings.storage_dir }}/shard_db"
        file_type: directory
      register: __influxdb_legacy_old
      when: influxdb_legacy_node.settings is not none

    - name: Read the fingerprint taken before the change
      ansible.builtin.slurp:
        src: "{{ __influxdb_legacy_dir }}/fingerprint.json"
      register: __influxdb_legacy_before
      failed_when: false

    - name: Count the points written since the upgrade
      dbfleet.upgrade.influxdb_legacy_fingerprint:
        since: "{{ (__influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note')).until | default(omit) }}"
        row_budget: "{{ influxdb_legacy_fingerprint_row_budget }}"
      register: __influxdb_legacy_since
      failed_when: false
      when:
        - influxdb_legacy_node.server is not none
        - inventory_hostname == influxdb_legacy_node.hosts[0]
      module_defaults:
        group/dbfleet.upgrade.influxdb_legacy: "{{ influxdb_legacy_connection }}"

    - name: Record the rollback findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ influxdb_legacy_node | dbfleet.upgrade.influxdb_legacy('lost_on_the_way_back', influxdb_legacy_begun, __influxdb_legacy_seen) }}"
      vars:
        __influxdb_legacy_seen:
          first: "{{ inventory_hostname == influxdb_legacy_node.hosts[0] }}"
          copied: "{{ __influxdb_legacy_copied | dbfleet.upgrade.influxdb_legacy('read_note') }}"
          closed: "{{ influxdb_legacy_closed | bool }}"
          old_shards: "{{ __influxdb_legacy_old.matched | default(0) }}"
          since: "{{ __influxdb_legacy_since }}"
          before: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"
          config: "{{ __influxdb_legacy_earlier }}"
