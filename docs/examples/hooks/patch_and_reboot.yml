---
# A while_stopped hook for Debian and Ubuntu: updates the system, and reboots the host.
# Set database_package to the server's package, such as couchdb or influxdb2.
- name: Keep the database at its version
  ansible.builtin.dpkg_selections:
    name: "{{ database_package }}"
    selection: hold

- name: Update the other packages
  ansible.builtin.apt:
    update_cache: true
    upgrade: safe

- name: Reboot the host
  ansible.builtin.reboot:
    reboot_timeout: 900
