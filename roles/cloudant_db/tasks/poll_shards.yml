---
# A task of its own, because a step cannot become root on a peer, where the CA file may be readable only by root.
- name: Read the shard checkpoints on each member
  dbfleet.upgrade.cloudant_copies_info:
    # The certificate is issued for the node's name, and the server may not listen on loopback.
    host: "{{ item.1.host if cloudant_db_ssl | bool or cloudant_db_local_address.host != '127.0.0.1' else omit }}"
    port: "{{ item.1.port }}"
    node_local_port: "{{ cloudant_db_local_address.node_local_port | default(omit) }}"
    ssl: "{{ cloudant_db_ssl }}"
    validate_certs: "{{ cloudant_db_validate_certs }}"
    ca_path: "{{ cloudant_db_ca_path or omit }}"
    username: "{{ cloudant_db_admin_user or omit }}"
    password: "{{ cloudant_db_admin_password or omit }}"
    timeout: "{{ cloudant_db_timeout }}"
    name: "{{ item.1.name | default(omit) }}"
  no_log: true  # display_args_to_stdout would show the password
  loop: "{{ cloudant_db_node.hosts | zip(cloudant_db_node.nodes) }}"
  loop_control:
    label: "{{ item.0 }}"
  register: __cloudant_db_checkpoints
  failed_when: false
  ignore_unreachable: true
  delegate_to: "{{ item.0 }}"

- name: Compare the checkpoints, and wait for internal replication
  dbfleet.upgrade.fleet_step: {step: cloudant_db.compare_checkpoints}

- name: Poll again
  ansible.builtin.include_tasks: poll_shards.yml
  when: cloudant_db_polls
