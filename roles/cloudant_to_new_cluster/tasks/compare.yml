---
- name: Compare the pending databases
  ansible.builtin.include_tasks: compare_databases.yml

- name: Copy missing documents
  ansible.builtin.include_tasks: recopy.yml
  when: __cloudant_to_new_cluster_comparison | dbfleet.upgrade.cloudant_to_new_cluster('lacking') | length > 0

- name: Assess the comparison
  ansible.builtin.set_fact:
    cloudant_to_new_cluster_scene: "{{ cloudant_to_new_cluster_scene
      | dbfleet.upgrade.cloudant_to_new_cluster('assess', __cloudant_to_new_cluster_comparison, fleet_accept | dbfleet.upgrade.fleet('as_list')) }}"

- name: Record the verified databases
  ansible.builtin.include_tasks: save_state.yml

- name: Check the old cluster for changes during the run
  ansible.builtin.include_tasks: query.yml
  vars:
    __cloudant_to_new_cluster_state: "{{ cloudant_to_new_cluster_scene.state }}"
    __cloudant_to_new_cluster_detailed: [source]

- name: Apply the verdict
  vars:
    __cloudant_to_new_cluster_verdict: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('verdict',
      __cloudant_to_new_cluster_source, __cloudant_to_new_cluster_target, fleet_accept | dbfleet.upgrade.fleet('as_list')) }}"
  block:
    - name: Record the comparison
      ansible.builtin.set_fact:
        fleet_fingerprint: "{{ __cloudant_to_new_cluster_verdict.record }}"
        fleet_phase_detail: "{{ __cloudant_to_new_cluster_verdict.detail }}"
        fleet_waiting: "{{ '' if cloudant_to_new_cluster_scene.finish or __cloudant_to_new_cluster_verdict.objection else __cloudant_to_new_cluster_next }}"
      vars:
        __cloudant_to_new_cluster_next: >-
          {{ __cloudant_to_new_cluster_verdict.headline }}. Point the applications to it, then run again with -e cloudant_to_new_cluster_finish=true

    - name: Fail if the clusters differ or were not fully compared
      ansible.builtin.fail:
        msg: "{{ __cloudant_to_new_cluster_verdict.objection }}"
      when: __cloudant_to_new_cluster_verdict.objection | length > 0
