---
# Handles the differences in cloudant_db_mismatch. They can be accepted only after a run has reported them.
- name: Record accepted differences
  ansible.builtin.set_fact:
    cloudant_db_accepted: "{{ cloudant_db_accepted + cloudant_db_mismatch.differences }}"
  when: cloudant_db_mismatch_accepted

- name: Fail on other differences
  when: not cloudant_db_mismatch_accepted
  block:
    - name: Record the differences
      ansible.builtin.set_fact:
        fleet_fingerprint: {level: copies, differences: "{{ cloudant_db_mismatch.differences }}"}

    - name: Keep the baseline for the next run
      ansible.builtin.include_tasks: unverified.yml

    - name: Report the differences
      ansible.builtin.fail:
        msg: "{{ cloudant_db_mismatch.message }} If this is expected, add {{ cloudant_db_mismatch.id }} to fleet_accept and run again."
