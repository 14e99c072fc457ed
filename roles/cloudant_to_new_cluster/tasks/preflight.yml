---
- name: Check both clusters
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.preflight}

# A task of its own, because a step cannot use become on another host. The new nodes need neither Python nor a login: any failure becomes a warning.
- name: Measure the free disk space of the new nodes
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  loop: "{{ cloudant_to_new_cluster_data_dirs | list }}"
  delegate_to: "{{ item | default('localhost') }}"
  register: __cloudant_to_new_cluster_disks
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_errors: true
  ignore_unreachable: true
  vars:
    __fleet_command: df -Pk {{ cloudant_to_new_cluster_data_dirs[item] | quote }}

- name: Check that the databases fit on the new nodes
  dbfleet.upgrade.fleet_step: {step: cloudant_to_new_cluster.check_disk_space}
  when: cloudant_to_new_cluster_data_dirs | length > 0
