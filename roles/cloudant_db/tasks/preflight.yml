---
- name: Query the cluster
  ansible.builtin.import_tasks: query_cluster.yml

- name: Query the load balancers
  ansible.builtin.import_tasks: query_balancers.yml

- name: Read and check the configuration
  dbfleet.upgrade.cloudant_config_info:
    etc_dir: "{{ cloudant_db_etc_dir }}"
    version: "{{ cloudant_db_node.running }}"
    target: "{{ cloudant_db_next }}"
    members: "{{ cloudant_db_versions }}"
    state_dir: "{{ fleet_state_dir }}"
    package: "{{ cloudant_db_package }}"
    scripts: "{{ cloudant_db_offer.scripts | default([]) }}"
  register: __cloudant_db_config
  no_log: true
  when: cloudant_db_flavour == 'couchdb' and hostvars['localhost'].fleet_run.direction != 'recover'

- name: Record the findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ cloudant_db_node | dbfleet.upgrade.cloudant_db('preflight', fleet_target_version, __cloudant_db_cluster,
      __cloudant_db_excused, __cloudant_db_balancers.results, hostvars['localhost'].fleet_run.direction)
      + __cloudant_db_config.findings | default([]) }}"
  vars:
    __cloudant_db_excused: "{{ cloudant_db_node | dbfleet.upgrade.cloudant_db('excused', hostvars) }}"
  # Recovery must not be blocked by the state of other nodes.
  when: hostvars['localhost'].fleet_run.direction != 'recover'

- name: Check that the node can enter maintenance mode
  ansible.builtin.include_tasks: "preflight_maintenance_{{ cloudant_db_flavour }}.yml"
  when:
    - hostvars['localhost'].fleet_run.direction != 'recover'
    - cloudant_db_node.server is not none
    - not cloudant_db_node.resume
    - cloudant_db_node.running != fleet_target_version or fleet_node.revision is defined or hostvars['localhost'].fleet_run.direction == 'rollback'

- name: Run the upgrade checks
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - not cloudant_db_node.resume
    - cloudant_db_node.running != fleet_target_version or fleet_node.revision is defined
  block:
    - name: Check weatherreport
      ansible.builtin.include_tasks: weatherreport.yml

    - name: Run the product's checks
      ansible.builtin.include_tasks: "preflight_{{ cloudant_db_flavour }}.yml"

- name: Run the rollback checks
  ansible.builtin.include_tasks: "preflight_rollback_{{ cloudant_db_flavour }}.yml"
  when:
    - hostvars['localhost'].fleet_run.direction == 'rollback'
    - not cloudant_db_node.resume
