---
# The running binary can differ from the installed one.
- name: Find the process
  dbfleet.upgrade.node_info:
    package: "{{ cloudant_lb_package }}"
    program: "{{ cloudant_lb_program | basename }}"
    service: "{{ cloudant_lb_service }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __cloudant_lb_now

- name: Read the version of the running binary
  ansible.builtin.command:
    argv: ["/proc/{{ __cloudant_lb_now.node.service.pid }}/exe", -v]
  register: __cloudant_lb_runs
  changed_when: false
  failed_when: false

- name: Require the expected version
  ansible.builtin.fail:
    msg: "HAProxy {{ __version or 'of an unknown version' }} runs. Expected: {{ cloudant_lb_wanted }}."
  vars:
    __version: "{{ __cloudant_lb_runs | dbfleet.upgrade.cloudant_lb('haproxy_release') }}"
  when: __version != cloudant_lb_wanted
