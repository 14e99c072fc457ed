---
# Resolved once, because hostvars lacks play variables, and {{ ansible_host }} can mean another host in a delegated task.
- name: Resolve the balancer's URLs
  ansible.builtin.set_fact:
    cloudant_lb_endpoint:
      cluster: "{{ fleet_cluster }}"
      url: "{{ cloudant_lb_url }}"
      virtual_url: "{{ cloudant_lb_virtual_url }}"
      stats_url: "{{ cloudant_lb_stats_url | dbfleet.upgrade.cloudant_db('without_login') }}"

- name: Inspect the package, the services and the processes
  dbfleet.upgrade.node_info:
    package: "{{ cloudant_lb_package }}"
    program: "{{ cloudant_lb_program | basename }}"
    service: "{{ cloudant_lb_service }}"
    others:
      - package: keepalived
        program: keepalived
        service: "{{ cloudant_lb_keepalived_service }}"
    files: ["{{ cloudant_lb_mark_file }}", "{{ cloudant_lb_release_file }}"]
    state_dir: "{{ fleet_state_dir }}"
    wait: "{{ fleet_swap_timeout }}"
  register: __cloudant_lb_info

- name: Read the version of the running binary
  ansible.builtin.command:
    argv: ["/proc/{{ __cloudant_lb_info.node.service.pid }}/exe", -v]
  register: __cloudant_lb_program
  check_mode: false
  changed_when: false
  failed_when: false
  when: __cloudant_lb_info.node.service.pid is not none

- name: Validate the configuration with the installed binary
  dbfleet.upgrade.haproxy_config_info:
    service: "{{ cloudant_lb_service }}"
    program: "{{ cloudant_lb_program }}"
    config: "{{ cloudant_lb_config }}"
    pid: "{{ __cloudant_lb_info.node.service.pid or omit }}"
  register: __cloudant_lb_valid

- name: Combine the inspection results
  ansible.builtin.set_fact:
    cloudant_lb_offer: "{{ fleet_packages.new }}"
    cloudant_lb_node: "{{ __cloudant_lb_info.node | dbfleet.upgrade.cloudant_lb('detected', __cloudant_lb_info.others[0],
      __cloudant_lb_info.files[cloudant_lb_mark_file], __running, __cloudant_lb_valid) }}"
  vars:
    __running: "{{ __cloudant_lb_info.files[cloudant_lb_release_file] | dbfleet.upgrade.cloudant_lb('cloudant_release') if cloudant_db_flavour == 'cloudant'
      else __cloudant_lb_program | default({}) | dbfleet.upgrade.cloudant_lb('haproxy_release') }}"

- name: Inspect the package in the node's repositories
  ansible.builtin.include_tasks: repository_package.yml
  when:
    - cloudant_lb_offer.source | default('') == 'repository'
    - cloudant_lb_node.resume is none

- name: Record the node's facts
  ansible.builtin.set_fact:
    cloudant_lb_mark: "{{ cloudant_lb_node.mark }}"
    cloudant_lb_is_out: "{{ cloudant_lb_node.mark.keepalived | default(false) }}"
    cloudant_lb_alone: false
    fleet_unprotected_conffiles: "{{ __cloudant_lb_info.node.unprotected_conffiles }}"
    fleet_kept: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('kept') }}"
    fleet_node: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('summary', cloudant_lb_offer, fleet_cluster, fleet_rank | int,
      'cloudant' if cloudant_db_flavour == 'cloudant' else 'haproxy') }}"
