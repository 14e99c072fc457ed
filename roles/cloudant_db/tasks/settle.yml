---
# A node that runs in maintenance comes back: it has to be who it was, to have what it had, and all that the others have.
- name: See which release answers
  ansible.builtin.include_tasks: ask.yml

- name: Fail unless it is the one that is wanted, in maintenance
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_answer | dbfleet.upgrade.cloudant_db('not_as_wanted', cloudant_db_wanted) }}"
  when: __cloudant_db_answer | dbfleet.upgrade.cloudant_db('not_as_wanted', cloudant_db_wanted) | length > 0

- name: Begin to look
  ansible.builtin.set_fact:
    cloudant_db_looks: 0
    cloudant_db_accepted: []

- name: See whether all nodes know each other as before
  ansible.builtin.include_tasks: meet.yml
  vars:
    cloudant_db_may_be_away: ["{{ __cloudant_db_answer.name }}"]

- name: See whether the node has what only it had
  ansible.builtin.include_tasks: held.yml

- name: Wait until the node has caught up
  ansible.builtin.include_tasks: sync.yml
  vars:
    cloudant_db_name: "{{ __cloudant_db_answer.name }}"

- name: Bring the node back into service
  ansible.builtin.include_tasks: maintain.yml
  vars:
    cloudant_db_state: disabled

- name: Remove the flag that CouchDB could not write
  ansible.builtin.blockinfile:
    path: "{{ __cloudant_db_config.files[-1].path }}"
    marker: "{{ cloudant_db_flag_marker }}"
    state: absent
    unsafe_writes: true
  when: cloudant_db_flavour == 'couchdb'

- name: Remove what the former release does not need
  ansible.builtin.include_tasks: formats.yml
  when: cloudant_db_flavour == 'couchdb'

- name: Note when it came back
  ansible.builtin.set_fact:
    cloudant_db_returned: "{{ now().timestamp() }}"

- name: See whether the cluster is whole
  ansible.builtin.include_tasks: whole.yml

- name: Note the proof
  ansible.builtin.set_fact:
    cloudant_db_unverified: false
    fleet_fingerprint:
      level: copies
      before: "{{ __cloudant_db_same | combine(__cloudant_db_held | dbfleet.upgrade.cloudant_db('counted')) }}"
      after: "{{ __cloudant_db_same | combine(__cloudant_db_holds | dbfleet.upgrade.cloudant_db('counted')) }}"
      differences: "{{ cloudant_db_accepted }}"
      differences_accepted: "{{ cloudant_db_accepted | length > 0 }}"
      method: checkpoints
      sentence: replicas were compared by their sync checkpoints, unreplicated shards by document count and update sequence
      skipped: "{{ __cloudant_db_held | dbfleet.upgrade.cloudant_db('without_baseline', __cloudant_db_holds) }}"
  vars:
    __cloudant_db_held: "{{ __cloudant_db_held_before | dbfleet.upgrade.cloudant_db('read_note') }}"
    __cloudant_db_same:
      databases: "{{ __cloudant_db_cluster.databases | length }}"
      pairs: "{{ cloudant_db_pairs }}"

- name: Keep a partial comparison open for the next run
  ansible.builtin.include_tasks: unverified.yml
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

- name: Forget that the node was out of service
  ansible.builtin.include_tasks: stays.yml
