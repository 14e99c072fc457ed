---
# Back to the old release, or, to recover, back into service with whatever release a dead run left there.
- name: Go back
  block:
    - name: Read what has to be the same afterwards
      ansible.builtin.include_tasks: recall.yml

    - name: Ask the node
      ansible.builtin.import_tasks: ask.yml

    - name: Check whether there is anything to undo or to compare
      ansible.builtin.set_fact:
        fleet_untouched: "{{ not (cloudant_db_is_changed or cloudant_db_unverified
          or __cloudant_db_answer | dbfleet.upgrade.cloudant_db('not_serving', fleet_serving)) }}"

    - name: Undo what was changed
      ansible.builtin.include_tasks: undo.yml
      when: not fleet_untouched

    - name: Forget the note of a node that serves
      ansible.builtin.include_tasks: stays.yml

  rescue:
    - name: Forget the note of a node that did not leave
      ansible.builtin.include_tasks: stays.yml

    - name: Record whether the node is out of service
      ansible.builtin.set_fact:
        fleet_out_of_service: "{{ not cloudant_db_serves }}"

    - name: Fail, and say where that leaves the node
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result | dbfleet.upgrade.fleet('reason') }} {{ '' if cloudant_db_serves else cloudant_db_standing[cloudant_db_flavour] }}"
