---
- name: Stage the product's files
  ansible.builtin.include_tasks: "stage_{{ cloudant_db_flavour }}.yml"
