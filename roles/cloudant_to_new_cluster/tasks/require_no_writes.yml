---
- name: Wait for late writes
  ansible.builtin.wait_for:
    timeout: "{{ cloudant_to_new_cluster_watch | int }}"
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false

- name: Check for changes since the replication
  ansible.builtin.include_tasks: replicate.yml
  vars:
    __cloudant_to_new_cluster_probe: true

- name: Fail if the old cluster is still written to
  ansible.builtin.fail:
    msg: >-
      A client still writes to the old cluster, to {{ __cloudant_to_new_cluster_written | dbfleet.upgrade.cloudant_to_new_cluster('some') }}.
      What to do: stop the client or the replication into the old cluster, and run again to copy its writes.
  when: __cloudant_to_new_cluster_written | length > 0
  vars:
    __cloudant_to_new_cluster_written: "{{ __cloudant_to_new_cluster_jobs | dbfleet.upgrade.cloudant_to_new_cluster('changed') }}"
