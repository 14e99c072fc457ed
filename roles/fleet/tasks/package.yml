---
# Deprecated entry point: use packages or installer.
- name: Read the package on the controller
  dbfleet.upgrade.fleet_package:
    package: "{{ fleet_stage.package }}"
    cache_dir: "{{ fleet_cache_dir }}"
  register: __fleet_given
  when: fleet_stage.package | length > 0

- name: Stage the installer
  ansible.builtin.include_tasks: installer.yml
  vars:
    fleet_packages: {new: "{{ __fleet_given }}"}
  when: __fleet_given.manager | default('') == 'installer'

- name: Stage the package
  dbfleet.upgrade.node_package:
    name: "{{ fleet_stage.name }}"
    binary: "{{ fleet_node.binary | default(omit, true) }}"
    version: "{{ fleet_stage.version }}"
    dest: "{{ fleet_state_dir }}/stage"
    src: "{{ __fleet_given.path | default(omit) }}"
    sources: "{{ fleet_stage.sources }}"
    sha256: "{{ __fleet_given.sha256 | default(fleet_stage.sha256) or omit }}"
  register: __fleet_staged
  when: __fleet_given.manager | default('') != 'installer'

- name: Record the staged file
  ansible.builtin.set_fact:
    fleet_staged: "{{ {'path': fleet_installer} if __fleet_staged is skipped else __fleet_staged }}"
