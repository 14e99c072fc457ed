---
- name: Restore the old version
  when: __cloudant_db_begun.stat.exists
  block:
    # The clustered API would report the formats of other nodes.
    - name: Read the disk formats of the node's shards
      ansible.builtin.include_tasks: query_shards.yml
      vars:
        cloudant_db_all_shards: true

    - name: Require disk formats that the old version can read
      ansible.builtin.fail:
        msg: "{{ __cloudant_db_formats | dbfleet.upgrade.fleet('speaking_against', []) | join('; ') }}; or finish the upgrade"
      when:
        - __cloudant_db_shards.copies.shards | default({}) | length > 0
        - __cloudant_db_formats | length > 0
      vars:
        __cloudant_db_formats: "{{ cloudant_db_record | dbfleet.upgrade.cloudant_db('of_format', __cloudant_db_shards) }}"

    - name: Find the rollback package
      dbfleet.upgrade.node_package:
        name: "{{ cloudant_db_package }}"
        version: "{{ fleet_plan_node.from }}"
        dest: "{{ fleet_state_dir }}/stage"
        sources: [cache]
        backup_id: "{{ fleet_plan_node.backup_id }}"
      register: __cloudant_db_old

    - name: Include the administrators' passwords that were set while the node was drained
      ansible.builtin.include_tasks: prepare_config.yml

    - name: Install the version
      dbfleet.upgrade.node_swap:
        state: restored
        id: "{{ fleet_plan_node.backup_id }}"
        state_dir: "{{ fleet_state_dir }}"
        service: "{{ cloudant_db_service }}"
        rollback_package: "{{ __cloudant_db_old | dbfleet.upgrade.fleet('swap_package') }}"
        preserve: "{{ cloudant_db_preserved }}"
        stop_first: true
        ready: "{{ cloudant_db_here | dbfleet.upgrade.cloudant_db('ready', fleet_plan_node.to, cloudant_db_ready_timeout) }}"
        rollback_ready: "{{ cloudant_db_here | dbfleet.upgrade.cloudant_db('ready', fleet_plan_node.from, cloudant_db_ready_timeout) }}"
        roll_forward: "{{ hostvars['localhost'].fleet_run.direction == 'rollback' and fleet_rollback == 'auto' }}"
        stall_timeout: "{{ fleet_swap_timeout }}"
        reconnect_timeout: "{{ fleet_reconnect_timeout }}"
      register: __cloudant_db_swap

    - name: Record the result of the rollback
      ansible.builtin.set_fact:
        fleet_swap: "{{ __cloudant_db_swap }}"
