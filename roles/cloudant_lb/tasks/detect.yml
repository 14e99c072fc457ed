---
- name: Look at the package, the service and the processes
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
  register: __cloudant_lb_look

- name: Ask the running program for its version
  ansible.builtin.command:
    argv: ["/proc/{{ __cloudant_lb_look.node.service.pid }}/exe", -v]
  register: __cloudant_lb_program
  check_mode: false
  changed_when: false
  failed_when: false
  when: __cloudant_lb_look.node.service.pid is not none

- name: Let the installed program read its configuration
  ansible.builtin.command:
    argv: "{{ [cloudant_lb_program, '-c'] + (__cloudant_lb_look.node
      | dbfleet.upgrade.cloudant_lb('reading', cloudant_lb_config, cloudant_lb_config)) }}"
  register: __cloudant_lb_valid
  check_mode: false
  changed_when: false
  failed_when: false

- name: See what is known of the new release's package
  ansible.builtin.set_fact:
    cloudant_lb_offer: "{{ fleet_packages.new }}"
    cloudant_lb_node: "{{ __cloudant_lb_look.node | dbfleet.upgrade.cloudant_lb('detected', __cloudant_lb_look.others[0],
      __cloudant_lb_look.files[cloudant_lb_mark_file], __running, __cloudant_lb_valid) }}"
  vars:
    __running: "{{ __cloudant_lb_look.files[cloudant_lb_release_file] | dbfleet.upgrade.cloudant_lb('cloudant_release') if cloudant_db_flavour == 'cloudant'
      else __cloudant_lb_program | default({}) | dbfleet.upgrade.cloudant_lb('haproxy_release') }}"

- name: Read the package that the node's own repositories offer
  ansible.builtin.include_tasks: offer.yml
  when:
    - cloudant_lb_offer.source | default('') == 'repository'
    - cloudant_lb_node.resume is none
    - cloudant_lb_node.version != fleet_target_version

- name: Note what was detected
  ansible.builtin.set_fact:
    cloudant_lb_mark: "{{ cloudant_lb_node.mark }}"
    cloudant_lb_is_out: "{{ cloudant_lb_node.mark.keepalived | default(false) }}"
    cloudant_lb_alone: false
    fleet_unprotected_conffiles: "{{ __cloudant_lb_look.node.unprotected_conffiles }}"
    fleet_kept: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('kept') }}"
    fleet_node: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('summary', cloudant_lb_offer, fleet_cluster, fleet_rank | int,
      'cloudant' if cloudant_db_flavour == 'cloudant' else 'haproxy') }}"
