---
- name: Query the server
  ansible.builtin.include_tasks: query_server.yml

- name: Require an authenticated response
  ansible.builtin.fail:
    msg: "The server cannot be queried: {{ __influxdb_legacy_info.msg | default('no reason was given') }}"
  when: __influxdb_legacy_info.metadata is not defined

- name: Require the expected version
  ansible.builtin.fail:
    msg: "The server reports version {{ __influxdb_legacy_info.version }}. Expected: {{ influxdb_legacy_wanted }}."
  when: __influxdb_legacy_info.version != influxdb_legacy_wanted
