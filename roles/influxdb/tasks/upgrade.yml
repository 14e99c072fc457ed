---
- name: Swap to the target version
  ansible.builtin.import_tasks: swap.yml

- name: Fail unless the new version is running
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']
