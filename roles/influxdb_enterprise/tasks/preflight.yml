---
# A node that is brought back must not have to wait for others.
- name: Check the node and its cluster
  when: hostvars['localhost'].fleet_run.direction != 'recover'
  block:
    - name: See whether data nodes keep writes for others
      ansible.builtin.include_tasks: handoff.yml

    - name: Note the findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('preflight', fleet_target_version,
          __influxdb_enterprise_cluster, __influxdb_enterprise_handoff, influxdb_enterprise_nodes, influxdb_enterprise_offer) }}"

- name: Check the indexes of a data node
  ansible.builtin.include_tasks: indexes.yml
  when: influxdb_enterprise_node.kind == 'data'

- name: Check whether the balancers can do without the node
  when:
    - influxdb_enterprise_behind | length > 0
    - hostvars['localhost'].fleet_run.direction != 'recover'
    - hostvars['localhost'].fleet_run.direction == 'rollback'
      or not influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('runs', fleet_target_version)
  block:
    - name: Ask them
      ansible.builtin.include_tasks: balancers.yml

    - name: Note whether they can
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (__influxdb_enterprise_balancers.results | dbfleet.upgrade.influxdb_enterprise('of_balancers',
          influxdb_enterprise_nodes[1:])) }}"

- name: Note what the way back costs
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('against_the_way_back')) }}"
  when: hostvars['localhost'].fleet_run.direction == 'rollback'

- name: Look for what an earlier change may have lost
  ansible.builtin.include_tasks: unproved.yml
  when:
    - influxdb_enterprise_node.kind == 'data'
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_enterprise_nodes | dbfleet.upgrade.influxdb_enterprise('started_uniform')
    - "'error' not in fleet_findings | map(attribute='severity')"
    - influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('unproved') | length > 0

- name: Check for the upgrade
  when:
    - hostvars['localhost'].fleet_run.direction == 'upgrade'
    - influxdb_enterprise_node.resume is none
    - not influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('runs', fleet_target_version)
  block:
    - name: Ask whether the way back can be had
      dbfleet.upgrade.node_package:
        name: "{{ influxdb_enterprise_node.package.name }}"
        binary: "{{ fleet_node.binary | default(omit, true) }}"
        version: "{{ influxdb_enterprise_node.version }}"
        dest: "{{ fleet_state_dir }}/stage"
        sources: [cache, installed]
      check_mode: true
      register: __influxdb_enterprise_back
      changed_when: false
      failed_when: false
      when: not fleet_rollback_package

    - name: See who can read the private key
      ansible.builtin.stat:
        path: "{{ influxdb_enterprise_node.settings.http.key }}"
        get_checksum: false
      register: __influxdb_enterprise_key
      when: influxdb_enterprise_node.settings.http.https

    - name: Note whether it can, and whether the new release would start with that key
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + (__influxdb_enterprise_former | dbfleet.upgrade.influxdb_enterprise('of_way_back'))
          + (influxdb_enterprise_node | dbfleet.upgrade.influxdb_enterprise('of_key', fleet_target_version, __influxdb_enterprise_key)) }}"
      vars:
        __influxdb_enterprise_former: "{{ fleet_packages.old if fleet_rollback_package else __influxdb_enterprise_back }}"

    - name: Check whether the cluster can be backed up
      when: influxdb_enterprise_backs_up
      block:
        - name: Ask for a backup, without making it
          ansible.builtin.include_tasks: data.yml
          vars:
            influxdb_enterprise_data_dir: "{{ fleet_state_dir }}/backup/data"

        - name: Note whether it can be made
          ansible.builtin.set_fact:
            fleet_findings: "{{ fleet_findings + (__influxdb_enterprise_data | dbfleet.upgrade.influxdb_enterprise('of_backup')) }}"

    - name: See whether the new release can be installed
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: installable
        rolespec_validate: false
      vars:
        fleet_offer: "{{ influxdb_enterprise_offer }}"

    - name: Check the data of a data node
      ansible.builtin.include_tasks: count.yml
      vars:
        influxdb_enterprise_count: check_data
        influxdb_enterprise_counted: "{{ inventory_hostname }}"
      when:
        - influxdb_enterprise_node.kind == 'data'
        - "'error' not in fleet_findings | map(attribute='severity')"
