---
- name: List the members
  ansible.builtin.import_tasks: cluster.yml

- name: Require a response from the meta nodes
  ansible.builtin.fail:
    msg: "The data node cannot leave the cluster. {{ __influxdb_to_enterprise_cluster.msg | default('The meta nodes have no quorum.') }}"
  when: __influxdb_to_enterprise_cluster.members | default([]) | length == 0

# remove-data wipes a running node, including its hinted handoff queues. A stopped node keeps its files.
- name: Stop the data node and remove it from the cluster
  vars:
    __influxdb_to_enterprise_waived: "{{ influxdb_to_enterprise_accepted | intersect(['replica-differs', 'verification-partial']) }}"
  block:
    - name: Start the data node so that its replicas can be read
      dbfleet.upgrade.influxdb_join:
        state: data_node
        state_dir: "{{ fleet_state_dir }}"
      failed_when: false
      when: influxdb_to_enterprise_is_member

    - name: Compare its replicas with those of the other nodes
      ansible.builtin.import_tasks: join_member.yml
      vars:
        influxdb_to_enterprise_dry_run: true
        influxdb_to_enterprise_member:
          state: absent
          force: "{{ 'verification-partial' in __influxdb_to_enterprise_waived }}"
          accept: "{{ __influxdb_to_enterprise_waived }}"

    - name: Require that the other nodes have every value
      ansible.builtin.fail:
        msg: "{{ __influxdb_to_enterprise_membership.msg }}"
      when: __influxdb_to_enterprise_membership.msg is defined

    - name: Stop the data node
      dbfleet.upgrade.influxdb_join:
        state: stopped
        state_dir: "{{ fleet_state_dir }}"

    - name: Remove the stopped data node
      ansible.builtin.import_tasks: join_member.yml
      vars:
        influxdb_to_enterprise_member: {state: absent, force: true, accept: [verification-partial]}
  rescue:
    - name: Keep the data node in service
      dbfleet.upgrade.influxdb_join:
        state: data_node
        state_dir: "{{ fleet_state_dir }}"
      failed_when: false

    - name: Report the refused removal
      ansible.builtin.fail:
        msg: "The host is still a data node. {{ ansible_failed_result.msg | default('') }}"
