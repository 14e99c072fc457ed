---
- name: Look at the package and the service
  dbfleet.upgrade.node_info:
    package: "{{ cloudant_db_package }}"
    program: beam.smp
    service: "{{ cloudant_db_service }}"
    files: ["{{ cloudant_db_note }}"]
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __cloudant_db_look

- name: Note who is in its cluster
  ansible.builtin.set_fact:
    cloudant_db_hosts: "{{ inventory_hostname | dbfleet.upgrade.fleet('members', hostvars, groups[fleet_group | default('all')]) }}"
    cloudant_db_names: [""]

- name: Read the names of its members
  ansible.builtin.include_tasks: names.yml
  when: cloudant_db_flavour == 'cloudant'

- name: Ask the node
  ansible.builtin.import_tasks: ask.yml

- name: Note what was detected
  ansible.builtin.set_fact:
    cloudant_db_node: "{{ __cloudant_db_node }}"
    cloudant_db_unverified: "{{ __cloudant_db_change.unverified | default(false) }}"
    cloudant_db_offer: "{{ fleet_packages.new }}"
    fleet_unprotected_conffiles: "{{ __cloudant_db_look.node.unprotected_conffiles }}"
    fleet_kept: "{{ __cloudant_db_node | dbfleet.upgrade.cloudant_db('kept') }}"
    fleet_node: "{{ __cloudant_db_node | dbfleet.upgrade.cloudant_db('summary', fleet_packages.new, fleet_cluster, fleet_rank | int) }}"
  vars:
    __cloudant_db_change: "{{ __cloudant_db_look.files[cloudant_db_note] | dbfleet.upgrade.cloudant_db('read_note')
      | dbfleet.upgrade.cloudant_db('cut_off', __cloudant_db_look.node.state.installation) }}"
    __cloudant_db_nodes: "{{ cloudant_db_hosts | dbfleet.upgrade.cloudant_db('addresses', hostvars, cloudant_db_port, cloudant_db_names) }}"
    __cloudant_db_node: "{{ __cloudant_db_look.node | dbfleet.upgrade.cloudant_db('looked_at', __cloudant_db_answer, __cloudant_db_change,
      cloudant_db_hosts, __cloudant_db_nodes, cloudant_db_flavour) }}"
