---
- name: Remove the validation exemptions of an interrupted run
  ansible.builtin.include_tasks: remove_exemptions.yml
  when: hostvars['localhost'].fleet_run.direction == 'recover'
  vars:
    cloudant_to_new_cluster_exempted: "{{ __cloudant_to_new_cluster_target.exempted | default([]) }}"

- name: Check the cluster that applications use
  vars:
    __cloudant_to_new_cluster_state: "{{ cloudant_to_new_cluster_scene.state }}"
    __cloudant_to_new_cluster_detailed: []
    __cloudant_to_new_cluster_serving: "{{ __cloudant_to_new_cluster_info.results[1 if cloudant_to_new_cluster_scene.moved else 0] }}"
  block:
    - name: Query both clusters
      ansible.builtin.include_tasks: query.yml

    - name: Fail unless the cluster responds
      ansible.builtin.fail:
        msg: "The cluster does not respond: {{ __cloudant_to_new_cluster_serving.msg | default('it has no hosts') }}"
      when: __cloudant_to_new_cluster_serving.version is not defined

    - name: Summarize the check
      ansible.builtin.set_fact:
        fleet_phase_detail: "{{ __cloudant_to_new_cluster_serving.version }} responds"
