---
# Sets __influxdb_comparison for the change in influxdb_backup_dir.
- name: Verify the data against the snapshot
  dbfleet.upgrade.influxdb_data_verify:
    backup_dir: "{{ influxdb_backup_dir }}"
    meta_dir: "{{ influxdb_subject.settings.meta_dir }}"
    data_dir: "{{ influxdb_subject.settings.data_dir }}"
    wal_dir: "{{ influxdb_subject.settings.wal_dir }}"
    cluster: "{{ influxdb_subject.kind is defined }}"
    url: "{{ influxdb_subject | dbfleet.upgrade.influxdb('local_url') }}"
    certificate: "{{ influxdb_subject.settings.http.certificate if influxdb_subject.settings.http.https else omit }}"
    username: "{{ influxdb_admin_user or omit }}"
    password: "{{ influxdb_admin_password or omit }}"
    timeout: "{{ influxdb_timeout }}"
    level: "{{ fleet_verify_level }}"
    workers: "{{ fleet_workers }}"
    bandwidth: "{{ fleet_bandwidth }}"
    checkpoint: "{{ fleet_cache_dir }}/checkpoints"
    reconnect_timeout: "{{ fleet_reconnect_timeout }}"
  register: __influxdb_verified

- name: Compare the fingerprint by query
  ansible.builtin.include_tasks: compare_fingerprint.yml
  when: __influxdb_verified.needs_fingerprint

- name: Combine the results
  ansible.builtin.set_fact:
    __influxdb_comparison: "{{ __influxdb_verified.comparison | dbfleet.upgrade.influxdb('combined', __influxdb_by_query, fleet_accept) }}"
  vars:
    __influxdb_by_query: "{{ (__influxdb_before.content | b64decode | from_json | dbfleet.upgrade.influxdb('compared', __influxdb_fingerprint))
      if __influxdb_verified.needs_fingerprint else {} }}"
