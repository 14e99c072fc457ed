# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Needs admin_user, admin_password and members: [{host: db1.example.com, port: 5984}, ...].
# The first member is the node to work on, and node_name is its Erlang name, such as couchdb@db1.example.com.
- name: Work on one CouchDB node in maintenance mode
  hosts: localhost
  gather_facts: false
  module_defaults:
    dbfleet.upgrade.couchdb_maintenance:
      host: "{{ members[0].host }}"
      port: "{{ members[0].port }}"
    group/dbfleet.upgrade.couchdb:
      username: "{{ admin_user }}"
      password: "{{ admin_password }}"
  tasks:
    - name: Enable maintenance mode and wait until the peers see it
      dbfleet.upgrade.couchdb_maintenance:
        state: enabled
        observers: "{{ members[1:] }}"

    # Your tasks go here. They may restart CouchDB or reboot the node. If one fails, the node stays in maintenance mode.

    - name: Wait until the node answers and is connected to its peers
      dbfleet.upgrade.cloudant_cluster_info:
        nodes: "{{ members }}"
        databases: false
      register: cluster
      until: cluster.problems is defined and cluster.problems | rejectattr('id', 'eq', 'in-maintenance') | list | length == 0
      retries: 300
      delay: 2

    - name: Wait until the node's replicas have caught up
      dbfleet.upgrade.cloudant_sync:
        nodes: "{{ members }}"
        node: "{{ node_name }}"

    - name: Disable maintenance mode
      dbfleet.upgrade.couchdb_maintenance:
        state: disabled
