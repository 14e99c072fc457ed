---
# The controller has verified the installer's checksum.
- name: Create the staging directory
  ansible.builtin.file:
    path: "{{ fleet_state_dir }}/stage"
    state: directory
    owner: root
    group: root
    mode: "0700"

- name: Copy the installer to the node
  ansible.builtin.copy:
    src: "{{ fleet_packages.new.path }}"
    dest: "{{ fleet_state_dir }}/stage/{{ fleet_packages.new.path | basename }}"
    owner: root
    group: root
    mode: "0700"
  register: __fleet_copied

- name: Record the installer's path
  ansible.builtin.set_fact:
    fleet_installer: "{{ __fleet_copied.dest }}"
