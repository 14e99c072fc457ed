---
- name: Replicate the pending databases
  ansible.builtin.include_tasks: replicate.yml

- name: Report rejected documents
  ansible.builtin.include_tasks: rejected.yml
  when: __cloudant_to_new_cluster_jobs | dbfleet.upgrade.cloudant_to_new_cluster('refused') | length > 0

# A verified database is updated only right before a comparison, which renews its baseline.
- name: Copy security objects, limits and local documents
  dbfleet.upgrade.couchdb_metadata:
    source: "{{ cloudant_to_new_cluster_old }}"
    target: "{{ cloudant_to_new_cluster_new }}"
    databases: "{{ cloudant_to_new_cluster_scene.pending
      | difference([] if __cloudant_to_new_cluster_writes_are_off else __cloudant_to_new_cluster_baselines | list) }}"
    baselines: "{{ __cloudant_to_new_cluster_baselines }}"
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false
    __cloudant_to_new_cluster_baselines: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('baselines') }}"

# The comparison queries both sides, and should not spend the downtime waiting for an index.
- name: Build the views of both clusters
  dbfleet.upgrade.couchdb_views:
    host: "{{ __cloudant_to_new_cluster_server.host }}"
    port: "{{ __cloudant_to_new_cluster_server.port | default(omit) }}"
    ssl: "{{ __cloudant_to_new_cluster_server.ssl | default(omit) }}"
    validate_certs: "{{ __cloudant_to_new_cluster_server.validate_certs | default(omit) }}"
    ca_path: "{{ __cloudant_to_new_cluster_server.ca_path | default(omit, true) }}"
    username: "{{ __cloudant_to_new_cluster_server.username }}"
    password: "{{ __cloudant_to_new_cluster_server.password }}"
    timeout: "{{ __cloudant_to_new_cluster_server.timeout | default(omit) }}"
    databases: "{{ cloudant_to_new_cluster_scene.pending }}"
    limit: "{{ cloudant_to_new_cluster_limit }}"
  loop: [source, target]
  register: __cloudant_to_new_cluster_views
  delegate_to: "{{ cloudant_db_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Summarize the copy
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ cloudant_to_new_cluster_scene | dbfleet.upgrade.cloudant_to_new_cluster('copied',
      __cloudant_to_new_cluster_jobs, __cloudant_to_new_cluster_views.results[1]) }}"
    fleet_waiting: "{{ __cloudant_to_new_cluster_next if cloudant_to_new_cluster_scene.pending and not __cloudant_to_new_cluster_writes_are_off else '' }}"
  vars:
    __cloudant_to_new_cluster_next: >-
      Stop writes to these databases in the old cluster, then run again with -e cloudant_to_new_cluster_writes_are_off=true. Until then, each run
      copies the latest changes

- name: Check that writes to the old cluster have stopped
  ansible.builtin.include_tasks: require_no_writes.yml
  when:
    - __cloudant_to_new_cluster_writes_are_off | bool
    - cloudant_to_new_cluster_scene.pending | length > 0
