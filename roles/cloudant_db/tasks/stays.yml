---
# A node that serves is in no need of anybody who brings it back.
- name: Ask the node whether it serves
  ansible.builtin.include_tasks: ask.yml

- name: Note whether it does
  ansible.builtin.set_fact:
    cloudant_db_serves: "{{ __cloudant_db_answer.up is defined and __cloudant_db_answer.up.status == 'ok' }}"

- name: Forget that it was about to leave
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ cloudant_db_held }}", "{{ cloudant_db_note }}"]
  when: cloudant_db_serves and not cloudant_db_unverified
