---
# influxdb_legacy_source is the temporary or the server's own configuration.
- name: Read the owner and mode of the configuration
  ansible.builtin.stat:
    path: "{{ influxdb_legacy_config_path }}"
    follow: true
  register: __influxdb_legacy_file

- name: Refuse a symbolic link that leads out of its owner's files
  ansible.builtin.stat:
    path: "{{ influxdb_legacy_config_path }}"
    get_checksum: false
  register: __influxdb_legacy_link
  failed_when: __influxdb_legacy_link.stat.uid not in [0, __influxdb_legacy_file.stat.uid]

- name: Replace the configuration
  ansible.builtin.copy:
    src: "{{ influxdb_legacy_source }}"
    dest: "{{ influxdb_legacy_config_path }}"
    remote_src: true
    follow: true
    owner: "{{ __influxdb_legacy_file.stat.uid }}"
    group: "{{ __influxdb_legacy_file.stat.gid }}"
    mode: "{{ __influxdb_legacy_file.stat.mode }}"

- name: Read the configuration that is now in place
  ansible.builtin.slurp:
    src: "{{ influxdb_legacy_config_path }}"
  register: __influxdb_legacy_served
  no_log: true
