---
# A while_stopped hook for Debian and Ubuntu: updates the system, and reboots the host.
# Set database_package to the server's package, such as couchdb or influxdb2.
- name: Update the system, and leave the database's hold as it was
  vars:
    # With this file, a run after an interruption knows that the hold is not the operator's.
    hold_marker: /var/lib/patch-and-reboot.{{ database_package }}.held
  block:
    - name: List the packages on hold
      ansible.builtin.command: apt-mark showhold
      register: held_packages
      changed_when: false

    - name: Note that the hold is temporary
      ansible.builtin.copy:
        dest: "{{ hold_marker }}"
        content: ""
        mode: "0600"
      when: database_package not in held_packages.stdout_lines

    - name: Keep the database at its version
      ansible.builtin.dpkg_selections:
        name: "{{ database_package }}"
        selection: hold

    - name: Update the other packages
      ansible.builtin.apt:
        update_cache: true
        upgrade: safe
  always:
    - name: Release a temporary hold
      ansible.builtin.command:
        argv: [apt-mark, unhold, "{{ database_package }}"]
        removes: "{{ hold_marker }}"

    - name: Remove the note
      ansible.builtin.file:
        path: "{{ hold_marker }}"
        state: absent

- name: Reboot the host
  ansible.builtin.reboot:
    reboot_timeout: 900
