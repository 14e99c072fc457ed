---
# A task of its own, because a step cannot become root on a peer, where the CA file may be readable only by root.
- name: Read the shard checkpoints on each member
  dbfleet.upgrade.fleet_step: {step: cloudant_db.read_checkpoints}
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
