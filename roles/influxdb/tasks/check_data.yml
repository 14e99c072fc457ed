---
- name: Check the data files, and that the running version serves them
  dbfleet.upgrade.influxdb_data_check:
    backup_dir: "{{ fleet_state_dir }}/backup"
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
    # What an earlier attempt found unserved must not fail this one again.
    query_all: "{{ influxdb_subject.state.unproved | length > 0 or 'data-missing' in fleet_accept }}"
  register: __influxdb_data

- name: Record the data findings and choose the verification method
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__influxdb_data | dbfleet.upgrade.influxdb('data_findings', __influxdb_obstacle)) }}"
    fleet_node: "{{ fleet_node | combine({'snapshot_bytes': 0 if __influxdb_obstacle else __influxdb_data.snapshot.bytes}) }}"
    influxdb_uses_snapshot: "{{ __influxdb_obstacle | length == 0 }}"
  vars:
    __influxdb_obstacle: "{{ influxdb_subject | dbfleet.upgrade.influxdb('snapshot_obstacle', __influxdb_data.snapshot, influxdb_verify_method) }}"

- name: Plan the trial
  ansible.builtin.include_tasks: trial_plan.yml
  when: influxdb_subject.kind is not defined
