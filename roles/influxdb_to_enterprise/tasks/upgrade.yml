---
- name: Check that no client has written since preflight
  when: not influxdb_to_enterprise_join and 'clients-writing' not in influxdb_to_enterprise_accepted
  block:
    - name: Read the server's write counters
      ansible.builtin.import_tasks: server_writers.yml
      vars:
        influxdb_to_enterprise_watch_seconds: 1

    - name: Require that writes have stopped
      ansible.builtin.fail:
        msg: "Clients have written to the server since preflight, so it was not stopped. What to do: stop them and run again."
      when: __influxdb_to_enterprise_server_writers | dbfleet.upgrade.influxdb_to_enterprise('writers', influxdb_to_enterprise_watched) | length > 0

- name: Record the server's service
  ansible.builtin.include_tasks: join_service.yml
  vars:
    influxdb_to_enterprise_service:
      state: recorded
      runs: server
      config: "{{ influxdb_to_enterprise_staged_config }}"
      announced: "{{ influxdb_to_enterprise_node.announced }}"
  when: not influxdb_to_enterprise_join

- name: Enable the rollback
  ansible.builtin.set_fact:
    fleet_swap: {outcome: failed}

- name: Replace the server with an empty data node
  dbfleet.upgrade.influxdb_join:
    state: data_node
    state_dir: "{{ fleet_state_dir }}"
    plan: "{{ influxdb_to_enterprise_plan or omit }}"

- name: Locate the server's directories
  dbfleet.upgrade.influxdb_join_info:
    state_dir: "{{ fleet_state_dir }}"
  register: __influxdb_to_enterprise_progress

# force only waives unreadable statistics; a node that reports shards is still refused.
- name: Add the data node to the cluster
  ansible.builtin.import_tasks: join_member.yml
  vars:
    influxdb_to_enterprise_member: {state: present, force: true}

- name: List the members
  ansible.builtin.import_tasks: cluster.yml

- name: Select the final metadata and all data nodes
  ansible.builtin.set_fact:
    influxdb_to_enterprise_move: "{{ influxdb_to_enterprise_saved_move
      | dbfleet.upgrade.influxdb_to_enterprise('with_data_nodes', influxdb_to_enterprise_endpoints, influxdb_to_enterprise_replication) }}"
    fleet_phase_detail: "{{ influxdb_to_enterprise_node.address }} is a data node"
