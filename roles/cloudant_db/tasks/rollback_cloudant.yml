---
# Once the old version is uninstalled, the upgrade can only be finished.
- name: Finish the upgrade
  ansible.builtin.include_tasks: install_cloudant.yml
  vars:
    cloudant_db_installer: "{{ cloudant_db_node.resume.installer }}"
  when: fleet_plan_node.one_way
