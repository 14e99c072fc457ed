---
- name: Stage and validate the configuration
  vars:
    __cloudant_lb_unpacked: "{{ fleet_state_dir }}/stage/unpacked"
  block:
    - name: Copy the configuration
      ansible.builtin.copy:
        src: "{{ cloudant_lb_config }}"
        dest: "{{ cloudant_lb_staged_config }}"
        remote_src: true
        owner: root
        group: root
        mode: "0600"
      diff: false  # the file contains passwords

    - name: Unpack the new package
      dbfleet.upgrade.node_package:
        name: "{{ fleet_new_package.name }}"
        version: "{{ fleet_new_package.version }}"
        dest: "{{ fleet_new_package.path | dirname }}"
        unpack: "{{ __cloudant_lb_unpacked }}"

    - name: Validate the configuration with the new binary
      dbfleet.upgrade.haproxy_config_info:
        service: "{{ cloudant_lb_service }}"
        program: "{{ __cloudant_lb_unpacked ~ cloudant_lb_program }}"
        config: "{{ cloudant_lb_config }}"
        pid: "{{ cloudant_lb_node.service.pid or omit }}"
      register: __cloudant_lb_accepted

    - name: Require a valid configuration
      ansible.builtin.fail:
        msg: >-
          HAProxy {{ fleet_target_version }} does not accept {{ cloudant_lb_config }}:
          {{ __cloudant_lb_accepted.error }}.
          What to do: correct it so that both versions accept it.
      when: not __cloudant_lb_accepted.valid

  always:
    - name: Remove the unpacked files
      ansible.builtin.file:
        path: "{{ __cloudant_lb_unpacked }}"
        state: absent
