---
- name: Summarize the comparisons of all runs
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ cloudant_to_new_cluster_compared
      | dbfleet.upgrade.cloudant_to_new_cluster('final_comparison', cloudant_to_new_cluster_scene.databases) }}"

- name: Require that every database was compared
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

# A run that was cut off while it removed the replications asks no more: there are none by which it could tell.
- name: See that nobody wrote to the old cluster since the comparison
  when: cloudant_to_new_cluster_scene.state == 'moving'
  block:
    - name: Look for something new
      ansible.builtin.include_tasks: replicate.yml
      vars:
        cloudant_to_new_cluster_names: "{{ cloudant_to_new_cluster_scene.databases }}"
        cloudant_to_new_cluster_is_trial: true

    - name: Fail where there is
      ansible.builtin.include_tasks: written.yml

    - name: Note that the replications go
      ansible.builtin.include_tasks: note.yml
      vars:
        cloudant_to_new_cluster_state: finishing

- name: Remove the replications
  ansible.builtin.include_tasks: replicate.yml
  vars:
    cloudant_to_new_cluster_names: "{{ cloudant_to_new_cluster_scene.databases }}"
    cloudant_to_new_cluster_job: absent

- name: Note that all is over
  ansible.builtin.include_tasks: note.yml
  vars:
    cloudant_to_new_cluster_state: moved

- name: Tell
  ansible.builtin.set_fact:
    fleet_phase_detail: the replications are removed; the old cluster is as it was
