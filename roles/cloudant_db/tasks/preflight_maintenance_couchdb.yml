---
- name: Read the node's shards
  ansible.builtin.include_tasks: query_shards.yml

- name: Set maintenance mode in check mode
  ansible.builtin.include_tasks: maintenance_couchdb.yml
  vars:
    cloudant_db_state: enabled
    cloudant_db_is_trial: true
  when: __cloudant_db_balancers.results | rejectattr('backends', 'defined') | length == 0

- name: Read recent health checks from the log
  ansible.builtin.command:
    argv: [tail, -c, "100000", "{{ __cloudant_db_config.files | dbfleet.upgrade.cloudant_db('setting', 'log', 'file') | default('', true) }}"]
  register: __cloudant_db_log
  no_log: true  # the log may contain credentials
  check_mode: false
  changed_when: false
  failed_when: false
  when: cloudant_db_node.nodes | length > 1

- name: Predict the service
  ansible.builtin.include_tasks: predict_service.yml
  vars:
    cloudant_db_wanted: "{{ cloudant_db_next }}"
    cloudant_db_undone_dir: "{{ fleet_state_dir }}/backup/{{ fleet_kept.last.id | default('') }}"
  when: "'copies' in __cloudant_db_shards and cloudant_db_next != cloudant_db_node.running"

- name: Record the findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + __cloudant_db_configured + (__cloudant_db_maintained | default({}) | dbfleet.upgrade.cloudant_db('of_leaving'))
      + (__cloudant_db_log | dbfleet.upgrade.cloudant_db('of_checks')) + __cloudant_db_predicted.findings | default([]) }}"
  vars:
    __cloudant_db_configured: "{{ cloudant_db_node | dbfleet.upgrade.cloudant_db('of_configuration', __cloudant_db_config.files, __cloudant_db_shards,
      cloudant_db_etc_dir) }}"
