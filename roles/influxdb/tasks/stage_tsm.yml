---
# Use one copy for the rehearsal and the conversion: the installation may replace or remove the original.
- name: Stage the converter
  vars:
    __influxdb_unpacked: "{{ fleet_state_dir }}/stage/unpacked"
    __influxdb_tsm: "{{ influxdb_tsm_program or (__influxdb_unpacked ~ (influxdb_binary | dirname) ~ '/influx_tsm') }}"
  block:
    - name: Unpack the new version
      dbfleet.upgrade.node_package:
        name: "{{ fleet_new_package.name }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ fleet_new_package.version }}"
        dest: "{{ fleet_new_package.path | dirname }}"
        unpack: "{{ __influxdb_unpacked }}"
      when: not influxdb_tsm_program

    - name: Look for influx_tsm
      ansible.builtin.stat:
        path: "{{ __influxdb_tsm }}"
        get_checksum: false
      register: __influxdb_tsm_found

    - name: Fail if influx_tsm is missing
      ansible.builtin.fail:
        msg: >-
          {{ (influxdb_tsm_program ~ ' does not exist') if influxdb_tsm_program else 'The new package has no influx_tsm' }}.
          What to do: copy influx_tsm of 0.10.3, or of 0.12 to 1.8.6, to the node and set influxdb_tsm_program to its path.
      when: not __influxdb_tsm_found.stat.exists

    - name: Copy influx_tsm to the state directory
      ansible.builtin.copy:
        src: "{{ __influxdb_tsm }}"
        dest: "{{ influxdb_staged_tsm }}"
        remote_src: true
        owner: root
        group: root
        mode: "0700"

  always:
    - name: Remove the unpacked files
      ansible.builtin.file:
        path: "{{ __influxdb_unpacked }}"
        state: absent

- name: Rehearse the conversion
  dbfleet.upgrade.influxdb_convert_shards:
    state: rehearsed
    program: "{{ influxdb_staged_tsm }}"
    data_dir: "{{ influxdb_node.settings.data_dir }}"
    wal_dir: "{{ influxdb_node.settings.wal_dir }}"
    meta_dir: "{{ influxdb_node.settings.meta_dir }}"
    scratch: "{{ fleet_state_dir }}/stage/rehearsal"
