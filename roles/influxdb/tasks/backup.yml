---
# In a large fleet, detection may have run hours ago.
- name: Refresh the server's metadata
  ansible.builtin.include_tasks: query_server.yml
  when: influxdb_node.resume is none

- name: Record the current metadata
  ansible.builtin.set_fact:
    influxdb_node: "{{ influxdb_node | dbfleet.upgrade.influxdb('asked_again', __influxdb_info) }}"
  when: influxdb_node.resume is none

- name: Back up the configuration, service files and meta directory
  dbfleet.upgrade.node_copies:
    paths: "{{ influxdb_node | dbfleet.upgrade.influxdb('files_of_service') }}"
    dest: "{{ influxdb_backup_dir }}/files"
    attempt: "{{ (hostvars['localhost'].fleet_run.id ~ '-' ~ influxdb_attempt) if influxdb_node.resume is none else omit }}"
  register: __influxdb_copies

- name: Back up and verify the metastore
  dbfleet.upgrade.influxdb_metastore_backup:
    dest: "{{ influxdb_backup_dir }}/metastore"
    program: "{{ influxdb_binary }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    meta_dir: "{{ influxdb_node.settings.meta_dir }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_node.settings.wal_dir }}"
    expect: "{{ influxdb_node.server.metadata }}"
    shards: "{{ influxdb_node.server.shards }}"
  when:
    - fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft')
    - influxdb_node.resume is none

- name: Run influxd backup and verify the result
  dbfleet.upgrade.influxdb_backup:
    kind: "{{ influxdb_backup }}"
    program: "{{ influxdb_binary }}"
    host: "{{ influxdb_node.settings.rpc.address }}"
    dest: "{{ influxdb_backup_dir }}/data"
    databases: "{{ influxdb_node | dbfleet.upgrade.influxdb('databases') }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    shards: "{{ influxdb_node | dbfleet.upgrade.influxdb('expected_shards') }}"
  register: __influxdb_backup
  when:
    - influxdb_backup != 'none-acknowledged'
    - not (influxdb_backup == 'metadata' and fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft'))
    - influxdb_node.resume is none

- name: Record the service
  ansible.builtin.import_tasks: service.yml
  vars:
    influxdb_service_state: recorded
  when: influxdb_node.resume is none

- name: Save the baseline for the verification
  ansible.builtin.include_tasks: baseline.yml
  when: influxdb_node.resume is none

- name: Find the baseline of the interrupted change
  ansible.builtin.include_tasks: snapshots.yml
  when: influxdb_node.resume is not none

- name: Record the backup
  ansible.builtin.set_fact:
    fleet_backup:
      kind: "{{ influxdb_backup }}"
      path: "{{ influxdb_backup_dir }}"
      bytes: "{{ (__influxdb_copies.bytes | int) + (__influxdb_backup.bytes | default(0) | int) }}"
      files: "{{ (__influxdb_copies.files | length) + (__influxdb_backup.files | default(0) | int) }}"
      verified: true
      snapshot: "{{ (__influxdb_snapshots.next if influxdb_node.resume else __influxdb_data.snapshot) if influxdb_uses_snapshot else {} }}"
    fleet_phase_detail: "{{ influxdb_backup }} backup verified, files copied: {{ __influxdb_copies.files | length }}"
