---
- name: Query the node
  ansible.builtin.import_tasks: query_node.yml

- name: Find databases whose replicas already disagree on _security
  ansible.builtin.include_tasks: find_disputed_security.yml
  when:
    - cloudant_db_flavour == 'couchdb' and cloudant_db_node.nodes | length > 1
    - not cloudant_db_node.resume and __cloudant_db_server.up.status | default('') == 'ok'

# The record precedes every change, so that an interrupted run never leaves an unexplained maintenance flag.
- name: Write the maintenance record
  dbfleet.upgrade.node_note:
    path: "{{ cloudant_db_note }}"
    content: "{{ __cloudant_db_change | to_json }}"
  when: not cloudant_db_node.resume and not cloudant_db_unverified
  vars:
    __cloudant_db_change:
      id: "{{ fleet_plan_node.backup_id }}"
      from: "{{ fleet_plan_node.from }}"
      to: "{{ fleet_plan_node.to }}"
      node: "{{ cloudant_db_node.name }}"
      left: "{{ now().timestamp() }}"
      disputed: "{{ __cloudant_db_disputed }}"
      installer: "{{ cloudant_db_installer | default('') }}"

- name: Prepare the node and enable maintenance mode
  vars:
    __cloudant_db_needs_baseline: "{{ __cloudant_db_server.up is defined and not cloudant_db_unverified }}"
  block:
    # A node that is already out of service, or already changed, keeps the baseline from before.
    - name: Record the service
      ansible.builtin.include_tasks: record_service.yml
      when: __cloudant_db_server | dbfleet.upgrade.cloudant_db('not_serving', cloudant_db_replaced) | length == 0

    - name: Record the baseline
      ansible.builtin.include_tasks: baseline.yml
      when: __cloudant_db_needs_baseline

    - name: Prepare the restart
      ansible.builtin.include_tasks: prepare_couchdb.yml
      when: cloudant_db_flavour == 'couchdb'

    - name: Record when the node leaves service
      ansible.builtin.set_fact:
        cloudant_db_left: "{{ cloudant_db_node.resume.left | default(now().timestamp()) }}"

    - name: Enable maintenance mode
      ansible.builtin.include_tasks: "maintenance_{{ cloudant_db_flavour }}.yml"
      vars:
        cloudant_db_state: enabled
      when: __cloudant_db_server.up.status | default('') in ['ok', 'nolb']

    - name: Add the unreplicated shards to the baseline
      ansible.builtin.include_tasks: baseline.yml
      when: __cloudant_db_needs_baseline and not __cloudant_db_baseline.complete

  rescue:
    - name: Clear the maintenance state if the node still serves
      ansible.builtin.include_tasks: clear_state.yml

    - name: Report why the node could not be taken out of service
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

- name: Describe the state after a failure without rollback
  ansible.builtin.set_fact:
    fleet_standing: "{{ cloudant_db_standing[cloudant_db_flavour] }}"
  when: cloudant_db_upgrading and (cloudant_db_flavour == 'cloudant' or fleet_rollback != 'auto')
