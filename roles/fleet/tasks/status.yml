---
- name: Collect the node's settings
  ansible.builtin.import_tasks: wish.yml

- name: Start the run
  ansible.builtin.import_tasks: start.yml

- name: Inspect the node
  ignore_unreachable: true
  block:
    - name: Read the state directory
      dbfleet.upgrade.node_state_info:
        state_dir: "{{ fleet_state_dir }}"
        accept: "{{ fleet_accept | dbfleet.upgrade.fleet('accepted_ids') }}"
      register: __fleet_state

    - name: Identify the product
      ansible.builtin.include_tasks: identify.yml
      when: __fleet_state is not unreachable

    - name: Detect the installation, without waiting for a change in progress
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect
      when: fleet_role | length > 0
      vars:
        fleet_swap_timeout: 0

  rescue:
    - name: Record why the node could not be inspected
      ansible.builtin.set_fact:
        fleet_failure:
          msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

- name: Record the node's status
  ansible.builtin.set_fact:
    fleet_status: "{{ hostvars[inventory_hostname] | dbfleet.upgrade.fleet('node_status', __fleet_state, fleet_failure) }}"

- name: Show and save the status
  dbfleet.upgrade.fleet_status:
    nodes: "{{ ansible_play_hosts | map('extract', hostvars, 'fleet_status') }}"
    dest: "{{ fleet_report_dir }}"
    hops: "{{ fleet_hops | dbfleet.upgrade.fleet('as_list') }}"
  register: __fleet_status
  run_once: true

- name: Publish the status as a job artifact
  ansible.builtin.set_stats:
    data:
      dbfleet_status: "{{ __fleet_status.status }}"
    aggregate: false
  run_once: true

- name: Group the nodes by their remaining hops
  ansible.builtin.group_by:
    key: fleet_hop_{{ item | regex_replace('[^0-9a-z]', '_') }}
  loop: "{{ __fleet_status.hops[inventory_hostname] }}"
  changed_when: false
