---
# What no other node has cannot be compared with theirs, but with what it was when the node left the service.
- name: Read what the node held
  ansible.builtin.slurp:
    src: "{{ cloudant_db_held }}"
  register: __cloudant_db_held_before
  failed_when: false

- name: Read the copies that no other node has
  ansible.builtin.import_tasks: hold.yml

- name: Fail where something is missing in them
  ansible.builtin.include_tasks: differences.yml
  vars:
    cloudant_db_mismatch:
      id: data-missing
      differences: "{{ __cloudant_db_gone }}"
      message: >-
        The node lacks data that it had when it left the service, and that no other node has: {{ __cloudant_db_gone | join('; ') }}.
        Expected: all that it had. What to do: see whether the server uses the folder of data that it used before (database_dir).
    __cloudant_db_gone: "{{ __cloudant_db_held_before | dbfleet.upgrade.cloudant_db('read_note')
      | dbfleet.upgrade.cloudant_db('gone_back', __cloudant_db_holds) }}"
  when: __cloudant_db_gone | length > 0
