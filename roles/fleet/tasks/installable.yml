---
# Dependencies are known only for a package that was read.
- name: Check whether the new version can be installed
  when: fleet_offer.relations is defined
  block:
    - name: Test the installation with the package manager
      dbfleet.upgrade.node_install_info:
        name: "{{ fleet_offer.name }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ fleet_offer.package_version }}"
        arch: "{{ fleet_offer.arch }}"
        relations: "{{ fleet_offer.relations }}"
        files: "{{ fleet_offer.files }}"
        deb_members: "{{ [fleet_offer.deb_members | default(''), fleet_packages.old.deb_members | default('')] | select | unique }}"
        replaced: "{{ (fleet_replaced | default([]) + (fleet_offer.conffiles | list)) | unique }}"
        directories: "{{ fleet_directories | default([]) }}"
        service: "{{ fleet_service_name | default(omit) }}"
        state_dir: "{{ fleet_state_dir }}"
        keep_unit: "{{ fleet_keeps_unit | default(false) }}"
      register: __fleet_installation
      failed_when: false

    - name: Record installation blockers and displaced packages
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + ([] if fleet_resumes | default(false) else __fleet_obstacles) }}"
        fleet_displaced: "{{ __fleet_installation.displaced | default([]) }}"
      vars:
        __fleet_obstacles: "{{ __fleet_installation | dbfleet.upgrade.fleet('of_installation', fleet_offer) }}"
