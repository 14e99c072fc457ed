---
- name: Ask every node of the cluster
  ansible.builtin.import_tasks: cluster.yml
  vars:
    cloudant_db_members: "{{ cloudant_db_record.names }}"

- name: Fail unless the cluster is whole
  ansible.builtin.fail:
    msg: "{{ __cloudant_db_against | join('; ') }}"
  when: __cloudant_db_against | length > 0
  vars:
    __cloudant_db_found: "{{ __cloudant_db_cluster | dbfleet.upgrade.cloudant_db('of_cluster') }}"
    __cloudant_db_against: "{{ __cloudant_db_found | dbfleet.upgrade.fleet('speaking_against', fleet_accept) }}"

- name: Fail unless the same people may use the same databases
  ansible.builtin.include_tasks: differences.yml
  when: __cloudant_db_changed | length > 0
  vars:
    cloudant_db_mismatch:
      id: security-changed
      differences: ["_security changed in {{ __cloudant_db_changed | join(', ') }}"]
      message: >-
        The _security of these databases is not what it was: {{ __cloudant_db_changed | join(', ') }}. Expected: what is noted in
        {{ cloudant_db_backup_dir }}/cluster.json. What to do: see who changed it; put it back with PUT /DATABASE/_security.
    __cloudant_db_changed: "{{ cloudant_db_record | dbfleet.upgrade.cloudant_db('changed_security', __cloudant_db_cluster) }}"
