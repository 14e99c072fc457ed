---
- name: Clean up
  module_defaults:
    dbfleet.upgrade.node_cleanup:
      state_dir: "{{ fleet_state_dir | default('/var/lib/dbfleet') }}"
      data_dirs: "{{ cleanup_data_dirs | dbfleet.upgrade.fleet('as_list') }}"
      remove_newer_data: "{{ cleanup_remove_newer_data }}"
      accept: "{{ fleet_accept | default([]) | dbfleet.upgrade.fleet('accepted_ids') }}"
  block:
    - name: Measure what earlier changes left
      dbfleet.upgrade.node_cleanup:
      check_mode: true
      changed_when: ansible_check_mode and cleanup_survey.changed | default(false)
      failed_when: false
      register: cleanup_survey

    - name: Check the cluster members that the limit excludes
      dbfleet.upgrade.node_cleanup:
        # This host's inventory value does not apply to another host, but a play variable does.
        state_dir: "{{ hostvars[item].fleet_state_dir
          | default(fleet_state_dir if fleet_state_dir is defined and 'fleet_state_dir' not in hostvars[inventory_hostname] else '/var/lib/dbfleet') }}"
      delegate_to: "{{ item }}"
      loop: "{{ inventory_hostname | dbfleet.upgrade.fleet('cleanup_peers', hostvars, __cleanup_outside) if ansible_limit | default('') else [] }}"
      check_mode: true
      changed_when: false
      failed_when: false
      ignore_unreachable: true
      register: cleanup_peer_surveys
      vars:
        __cleanup_outside: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default('all')) | difference(ansible_play_hosts_all) }}"

    - name: List what would be removed
      ansible.builtin.debug:
        msg: "{{ cleanup_survey | dbfleet.upgrade.fleet('cleanup_listing', true) }}"
      when: ansible_check_mode and cleanup_survey.removed is defined

    - name: Require that every change in the cluster is finished and verified
      ansible.builtin.fail:
        msg: "{{ __cleanup_refusal }}"
      when: __cleanup_refusal | length > 0
      vars:
        __cleanup_refusal: "{{ inventory_hostname | dbfleet.upgrade.fleet('cleanup_refusal', hostvars, ansible_play_hosts_all) }}"

    - name: Remove backups, snapshots and staged packages
      dbfleet.upgrade.node_cleanup:
      register: cleanup_result
      when: not ansible_check_mode

    - name: List what was removed
      ansible.builtin.debug:
        msg: "{{ cleanup_result | dbfleet.upgrade.fleet('cleanup_listing', false) }}"
      when: not ansible_check_mode
