---
# A migration has no rollback to check.
- name: Check both clusters
  when: hostvars['localhost'].fleet_run.direction == 'upgrade'
  vars:
    __cloudant_to_new_cluster_is_active: "{{ not cloudant_to_new_cluster_scene.moved and fleet_node.version | length > 0 }}"
  block:
    - name: Query the members of both clusters
      dbfleet.upgrade.cloudant_cluster_info:
        nodes: "{{ __cloudant_to_new_cluster_addresses[item] }}"
        databases: false
        ssl: "{{ __cloudant_to_new_cluster_server.ssl | default(omit) }}"
        validate_certs: "{{ __cloudant_to_new_cluster_server.validate_certs | default(omit) }}"
        ca_path: "{{ __cloudant_to_new_cluster_server.ca_path | default(omit, true) }}"
        username: "{{ __cloudant_to_new_cluster_server.username }}"
        password: "{{ __cloudant_to_new_cluster_server.password }}"
        timeout: "{{ __cloudant_to_new_cluster_server.timeout | default(omit) }}"
      loop: "{{ ['source', 'target'] if __cloudant_to_new_cluster_is_active else [] }}"
      register: __cloudant_to_new_cluster_members
      failed_when: false
      delegate_to: "{{ cloudant_db_delegate }}"
      become: false
      vars:
        ansible_become: false
        __cloudant_to_new_cluster_addresses:
          source: "{{ inventory_hostname | dbfleet.upgrade.cloudant_to_new_cluster('mates', hostvars, groups['cloudant_db'] | default([]))
            | dbfleet.upgrade.cloudant_to_new_cluster('nodes', hostvars, 'cloudant_db') }}"
          target: "{{ __cloudant_to_new_cluster_nodes | dbfleet.upgrade.cloudant_to_new_cluster('nodes', hostvars, 'cloudant_new') }}"

    # The new nodes need neither Python nor a login: any failure becomes a warning.
    - name: Measure the free disk space of the new nodes
      ansible.builtin.raw: >-
        df -Pk {{ hostvars[item].cloudant_new_data_dir | default('')
        | dbfleet.upgrade.cloudant_to_new_cluster('data_directory', __cloudant_to_new_cluster_target) | quote }}
      loop: "{{ __cloudant_to_new_cluster_nodes if __cloudant_to_new_cluster_is_active and cloudant_to_new_cluster_scene.pending else [] }}"
      delegate_to: "{{ item | default('localhost') }}"
      register: __cloudant_to_new_cluster_disks
      check_mode: false
      changed_when: false
      failed_when: false
      ignore_errors: true
      ignore_unreachable: true

    - name: Record the findings
      ansible.builtin.set_fact:
        fleet_findings: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('preflight',
          __cloudant_to_new_cluster_source, __cloudant_to_new_cluster_target, __cloudant_to_new_cluster_members.results | default([]))
          + __cloudant_to_new_cluster_disks.results | default([]) | dbfleet.upgrade.cloudant_to_new_cluster('disk_findings',
          cloudant_to_new_cluster_scene, __cloudant_to_new_cluster_source, __cloudant_to_new_cluster_target) }}"
