---
- name: Stage the new package
  dbfleet.upgrade.node_package:
    name: "{{ fleet_change.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_target_version }}"
    dest: "{{ fleet_state_dir }}/stage"
    src: "{{ fleet_packages.new.path | default(omit) }}"
    sources: [repository]
    # For a repository package, the checksum in the plan.
    sha256: "{{ fleet_packages.new.sha256 | default(fleet_change.sha256) or omit }}"
  register: __fleet_new

- name: Stage the rollback package
  dbfleet.upgrade.node_package:
    name: "{{ fleet_change.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_change.from }}"
    dest: "{{ fleet_state_dir }}/stage"
    src: "{{ fleet_packages.old.path | default(omit) }}"
    sources: [cache, installed]
    sha256: "{{ fleet_packages.old.sha256 | default(omit) }}"
    backup_id: "{{ fleet_plan_node.backup_id | default(omit) }}"
  register: __fleet_old
  when: "'rollback-none' not in fleet_findings | map(attribute='id')"

- name: Keep the packages that the new version displaces
  dbfleet.upgrade.node_package:
    name: "{{ item.name }}"
    version: "{{ item.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    sources: [cache, installed]
  loop: "{{ fleet_displaced }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fleet_displaced

- name: Record the staged packages
  ansible.builtin.set_fact:
    fleet_new_package: "{{ __fleet_new }}"
    fleet_old_package: "{{ {} if __fleet_old is skipped else __fleet_old }}"
    fleet_rollback_staged: "{{ __fleet_rollback }}"
    fleet_displaced_packages: "{{ __fleet_displaced.results | map('dbfleet.upgrade.fleet', 'swap_package') }}"
    fleet_staged_detail: "{{ __fleet_new.path | basename }}, rollback package {{ __fleet_rollback.source | default('none') }}"
  vars:
    __fleet_rollback: "{{ {} if __fleet_old is skipped else __fleet_old | dbfleet.upgrade.fleet('way_back', fleet_rollback_package) }}"
