---
# Each poll checks that the writes before the previous poll have arrived. The interval grows.
- name: Read the shard checkpoints on each member
  dbfleet.upgrade.cloudant_copies_info:
    # The certificate is issued for the node's name, and the server may not listen on loopback.
    host: "{{ item.1.host if cloudant_db_ssl | bool or cloudant_db_here.host != '127.0.0.1' else omit }}"
    port: "{{ item.1.port }}"
    node_local_port: "{{ cloudant_db_here.node_local_port | default(omit) }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    name: "{{ item.1.name | default(omit) }}"
  loop: "{{ cloudant_db_node.hosts | zip(cloudant_db_node.nodes) }}"
  loop_control:
    label: "{{ item.0 }}"
  register: __cloudant_db_recorded_copies
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item.0 }}"

- name: Compare the checkpoints
  ansible.builtin.set_fact:
    cloudant_db_compared: "{{ __cloudant_db_recorded_copies.results
      | dbfleet.upgrade.cloudant_db('compared', __earlier, cloudant_db_name, cloudant_db_compared, __waited) }}"
    cloudant_db_copies: "{{ __cloudant_db_recorded_copies.results }}"
    cloudant_db_waited: "{{ __waited }}"
  vars:
    __earlier: "{{ cloudant_db_copies or __cloudant_db_recorded_copies.results }}"
    __waited: "{{ now().timestamp() - cloudant_db_sync_begun | float }}"

- name: Fail on an error or without progress
  ansible.builtin.fail:
    msg: "{{ cloudant_db_compared | dbfleet.upgrade.cloudant_db('not_in_sync', cloudant_db_sync_limit) }}"
  when: cloudant_db_compared.msg is defined or not cloudant_db_compared.in_sync and cloudant_db_compared.stalled >= cloudant_db_sync_limit | int

- name: Wait for internal replication
  ansible.builtin.pause:
    seconds: "{{ [2, cloudant_db_waited | float / 5] | max | int }}"
    prompt: "{{ cloudant_db_compared.pairs.done }}/{{ cloudant_db_compared.pairs.total }} replica pairs have caught up"
  when: not cloudant_db_compared.in_sync

- name: Poll again
  ansible.builtin.include_tasks: poll_shards.yml
  when: not cloudant_db_compared.in_sync
