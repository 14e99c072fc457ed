---
- name: Stage both packages
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: packages
    rolespec_validate: false
  vars:
    fleet_change:
      name: "{{ influxdb_legacy_package }}"
      from: "{{ influxdb_legacy_node.version }}"
      sha256: "{{ fleet_packages.new.sha256 | default('') }}"

- name: Stage the temporary configuration that keeps clients out
  when: influxdb_legacy_migrates | bool
  block:
    - name: Read the configuration
      ansible.builtin.slurp:
        src: "{{ influxdb_legacy_config_path }}"
      register: __influxdb_legacy_config
      no_log: true

    - name: Write the temporary configuration
      ansible.builtin.copy:
        content: "{{ __influxdb_legacy_config | dbfleet.upgrade.influxdb_legacy('quiet_config', influxdb_legacy_config_path,
          influxdb_legacy_quiet_port | int) }}"
        dest: "{{ influxdb_legacy_staged_config }}"
        owner: root
        group: root
        mode: "0600"
      no_log: true
