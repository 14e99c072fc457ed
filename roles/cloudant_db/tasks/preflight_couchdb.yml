---
- name: Check that a rollback package is available
  dbfleet.upgrade.node_package:
    name: "{{ cloudant_db_package }}"
    version: "{{ cloudant_db_node.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache, installed]
  check_mode: true
  register: __cloudant_db_back
  changed_when: false
  failed_when: false
  when: not fleet_rollback_package

- name: Find edited package files
  ansible.builtin.command:
    argv: "{{ (fleet_node.package_manager == 'rpm') | ternary(['rpm', '--verify'], ['dpkg', '--verify']) + [cloudant_db_package] }}"
  register: __cloudant_db_verified
  check_mode: false
  changed_when: false
  failed_when: false

- name: Check weatherreport, the configuration, the rollback package and disk formats
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__cloudant_db_weather | dbfleet.upgrade.cloudant_db('of_weather'))
      + __cloudant_db_compatibility
      + (__cloudant_db_verified | dbfleet.upgrade.cloudant_db('of_defaults', cloudant_db_etc_dir))
      + ((fleet_packages.old if fleet_rollback_package else __cloudant_db_back) | dbfleet.upgrade.cloudant_db('of_way_back'))
      + (cloudant_db_node.version | dbfleet.upgrade.cloudant_db('of_new_formats', fleet_target_version)) }}"
  vars:
    __cloudant_db_compatibility: "{{ [] if cloudant_db_node.server is none
      else (__cloudant_db_config | dbfleet.upgrade.cloudant_db('of_start', fleet_target_version))
      + (__cloudant_db_config.files | dbfleet.upgrade.cloudant_db('behavior_findings', cloudant_db_node.version, fleet_target_version))
      + (cloudant_db_node.server | dbfleet.upgrade.cloudant_db('engine_findings', __cloudant_db_config.files, cloudant_db_offer, fleet_target_version)) }}"

- name: Check that the package can be installed
  ansible.builtin.import_role:
    name: dbfleet.upgrade.fleet
    tasks_from: installable
    rolespec_validate: false
  vars:
    fleet_offer: "{{ cloudant_db_offer }}"
    fleet_service_name: "{{ cloudant_db_node.service.name }}"
