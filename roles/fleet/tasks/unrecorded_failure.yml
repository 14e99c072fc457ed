---
# A failed run_once task in a hook fails every host. One that is set aside must still be resumed.
# Newer versions of Ansible fail each host twice, so two nested blocks have this as their rescue section.
- name: Fail unless the node is set aside
  ansible.builtin.fail:
    msg: "{{ ansible_failed_result.msg | default('A run_once task has failed on another host.') }}"
  when: not __fleet_is_set_aside
