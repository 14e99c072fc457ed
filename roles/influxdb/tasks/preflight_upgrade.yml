---
- name: Merge the configuration into the new version's
  dbfleet.upgrade.influxdb_config:
    path: "{{ influxdb_node.config_path }}"
    program: "{{ influxdb_binary }}"
    method: "{{ influxdb_config_method }}"
    packaged: "{{ influxdb_offer.conffiles[influxdb_packaged_config] }}"
    from_version: "{{ influxdb_node.version }}"
    to_version: "{{ fleet_target_version }}"
    environment: "{{ influxdb_node.environment }}"
    dest: "{{ ansible_check_mode | ternary(influxdb_staged_config, omit) }}"
  register: __influxdb_merge
  failed_when: false
  when:
    - influxdb_node.settings is not none
    - influxdb_node.resume is none
    - influxdb_node.trap | length == 0
    - influxdb_offer.conffiles is defined

- name: Check that the running version can restart
  dbfleet.upgrade.influxdb_rehearsal:
    program: "{{ influxdb_binary }}"
    config: "{{ influxdb_node.config_path }}"
    service: "{{ influxdb_service }}"
    user: "{{ influxdb_node.service.user }}"
    environment_files: "{{ influxdb_node.service.environment_files }}"
  register: __influxdb_rehearsal
  when:
    - influxdb_node.settings is not none
    - influxdb_node.resume is none
    - influxdb_node.service.active
    - not influxdb_node.version | dbfleet.upgrade.influxdb('has_raft')

- name: Check that a rollback package is available
  dbfleet.upgrade.node_package:
    name: "{{ influxdb_package }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ influxdb_node.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache, installed]
  check_mode: true
  register: __influxdb_rollback_source
  changed_when: false
  failed_when: false
  when:
    - not fleet_rollback_package
    - influxdb_node.resume is none

- name: Read the modes of the TLS certificate and key
  ansible.builtin.stat:
    path: "{{ item }}"
    follow: true
    get_checksum: false
  loop: "{{ [influxdb_node.settings.http.certificate, influxdb_node.settings.http.key] if influxdb_node.settings.http.https | default(false) else [] }}"
  register: __influxdb_tls

- name: Record the findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ __influxdb_known
      | dbfleet.upgrade.influxdb('preflight', fleet_target_version, influxdb_offer, __influxdb_merge, __influxdb_rollback_package) }}"
    fleet_config: "{{ __influxdb_merge | dbfleet.upgrade.influxdb('config_summary') }}"
  vars:
    __influxdb_known: "{{ influxdb_node | combine({'rehearsal': __influxdb_rehearsal, 'tls_files': __influxdb_tls.results}) }}"
    __influxdb_rollback_package: "{{ fleet_packages.old if fleet_rollback_package else __influxdb_rollback_source }}"

- name: Check that the new version can be installed
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: installable
    rolespec_validate: false
  vars:
    fleet_offer: "{{ influxdb_offer }}"
    fleet_replaced: ["{{ influxdb_node.config_path }}"]
    fleet_directories: "{{ influxdb_node.directories | default([]) }}"
    fleet_service_name: "{{ influxdb_service }}"
    fleet_keeps_unit: "{{ influxdb_node.keeps_unit | default(false) }}"
    fleet_resumes: "{{ influxdb_node.resume is not none }}"

# This reads all data, so it is left out for a node that is refused anyway.
- name: Check the data
  ansible.builtin.include_tasks: check_data.yml
  when:
    - influxdb_node.server is not none
    - influxdb_node.resume is none
    - "'error' not in fleet_findings | map(attribute='severity')"
