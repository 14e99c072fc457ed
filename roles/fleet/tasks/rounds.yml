---
# Ansible has no while loop, and deeply nested includes are slow. So each level has several rounds.
- name: Run the next rounds
  ansible.builtin.include_tasks: round.yml
  loop: "{{ range(6) | list }}"
  loop_control:
    loop_var: __fleet_round

- name: Continue if the node is still set aside
  ansible.builtin.include_tasks: rounds.yml
  when: __fleet_is_set_aside
