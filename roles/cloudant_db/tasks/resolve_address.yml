---
# Resolved once, because a template such as {{ ansible_host }} can mean another host in a delegated task.
- name: Resolve the node's address and cluster members
  ansible.builtin.set_fact:
    cloudant_db_endpoint:
      host: "{{ cloudant_db_host or ansible_host | default(inventory_hostname) }}"
      port: "{{ cloudant_db_port }}"
    cloudant_db_hosts: "{{ inventory_hostname | dbfleet.upgrade.fleet('members', hostvars, groups[fleet_group | default('all')]) }}"
