---
- name: Inspect the package and the service
  dbfleet.upgrade.node_info:
    package: "{{ cloudant_db_package }}"
    program: beam.smp
    service: "{{ cloudant_db_service }}"
    files: ["{{ cloudant_db_note }}"]
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __cloudant_db_info

- name: Resolve the node's address
  ansible.builtin.import_tasks: resolve_address.yml

- name: Read the members' Erlang names
  ansible.builtin.include_tasks: read_names.yml
  when: __cloudant_db_info.node | dbfleet.upgrade.cloudant_db('hides_name', cloudant_db_flavour)

- name: Query the node
  ansible.builtin.import_tasks: query_node.yml

- name: Look for a new revision in the node's repositories
  dbfleet.upgrade.node_package_info:
    name: "{{ cloudant_db_package }}"
    version: "{{ fleet_target_version }}"
    only_newer: true
  register: __cloudant_db_offered
  when:
    - fleet_packages.new.source | default('') == 'repository'
    - __cloudant_db_info.node.package.upstream == fleet_target_version

- name: Record the node's facts
  ansible.builtin.set_fact:
    cloudant_db_node: "{{ __cloudant_db_node }}"
    cloudant_db_unverified: "{{ __cloudant_db_change.unverified | default(false) }}"
    cloudant_db_offer: "{{ __cloudant_db_offer }}"
    fleet_unprotected_conffiles: "{{ __cloudant_db_info.node.unprotected_conffiles }}"
    fleet_kept: "{{ __cloudant_db_node | dbfleet.upgrade.cloudant_db('kept') }}"
    fleet_node: "{{ __cloudant_db_node | dbfleet.upgrade.cloudant_db('summary', __cloudant_db_offer, fleet_cluster, fleet_rank | int) }}"
  vars:
    __cloudant_db_offer: "{{ fleet_packages.new if __cloudant_db_offered is skipped else __cloudant_db_offered }}"
    __cloudant_db_change: "{{ __cloudant_db_info.files[cloudant_db_note] | dbfleet.upgrade.cloudant_db('read_note')
      | dbfleet.upgrade.cloudant_db('cut_off', __cloudant_db_info.node.state.installation) }}"
    __cloudant_db_nodes: "{{ cloudant_db_hosts | dbfleet.upgrade.cloudant_db('addresses', hostvars, cloudant_db_port, cloudant_db_names) }}"
    __cloudant_db_node: "{{ __cloudant_db_info.node | dbfleet.upgrade.cloudant_db('looked_at', __cloudant_db_server, __cloudant_db_change,
      cloudant_db_hosts, __cloudant_db_nodes, cloudant_db_flavour) }}"
