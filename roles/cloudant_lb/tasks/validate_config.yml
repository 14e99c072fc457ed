---
# cloudant_lb_next is the staged package that is to run.
- name: Validate the configuration
  vars:
    __cloudant_lb_unpacked: "{{ fleet_state_dir }}/stage/unpacked"
  block:
    - name: Unpack the package
      dbfleet.upgrade.node_package:
        name: "{{ cloudant_lb_next.name }}"
        version: "{{ cloudant_lb_next.version }}"
        dest: "{{ cloudant_lb_next.path | dirname }}"
        unpack: "{{ __cloudant_lb_unpacked }}"

    - name: Validate the configuration with the package's binary
      dbfleet.upgrade.haproxy_config_info:
        service: "{{ cloudant_lb_service }}"
        program: "{{ __cloudant_lb_unpacked ~ cloudant_lb_program }}"
        config: "{{ cloudant_lb_config }}"
        pid: "{{ cloudant_lb_node.service.pid or omit }}"
      register: __cloudant_lb_accepted

    - name: Require a valid configuration
      ansible.builtin.fail:
        msg: >-
          HAProxy {{ cloudant_lb_next.version }} does not accept {{ cloudant_lb_config }}:
          {{ __cloudant_lb_accepted.error }}.
          What to do: correct it so that both versions accept it.
      when: not __cloudant_lb_accepted.valid

  always:
    - name: Remove the unpacked files
      ansible.builtin.file:
        path: "{{ __cloudant_lb_unpacked }}"
        state: absent
