---
# Takes the node out of service, if it is not, and records what it holds that no other node has: nobody writes to that until it is back.
# The note is written before the flag is set, so that a dead run leaves no node in maintenance of which nobody knows why.
- name: Note that the node is about to leave the service
  dbfleet.upgrade.node_note:
    path: "{{ cloudant_db_note }}"
    content: "{{ cloudant_db_leaving | to_json }}"
  when: not cloudant_db_node.resume and not cloudant_db_unverified

- name: Ask the node
  ansible.builtin.import_tasks: ask.yml

- name: Take a node out of service that serves
  when: __cloudant_db_answer.up is defined and __cloudant_db_answer.up.status == 'ok'
  block:
    - name: Forget what it held when it left before
      ansible.builtin.file:
        path: "{{ cloudant_db_held }}"
        state: absent
      when: not cloudant_db_unverified

    - name: Take the node out of service
      ansible.builtin.include_tasks: maintain.yml
      vars:
        cloudant_db_state: enabled

  rescue:
    - name: Forget the note of a node that did not leave
      ansible.builtin.include_tasks: stays.yml

    - name: Fail
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }}"

- name: See whether it was recorded what the node holds
  ansible.builtin.stat:
    path: "{{ cloudant_db_held }}"
    get_checksum: false
  register: __cloudant_db_recorded_held

- name: Record it
  when:
    - not __cloudant_db_recorded_held.stat.exists
    - not cloudant_db_unverified
    - __cloudant_db_answer.up is defined
  block:
    - name: Read the copies that no other node has
      ansible.builtin.include_tasks: hold.yml

    - name: Keep what was read
      dbfleet.upgrade.node_note:
        path: "{{ cloudant_db_held }}"
        content: "{{ __cloudant_db_holds | to_json }}"
