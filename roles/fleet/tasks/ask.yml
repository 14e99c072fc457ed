---
# Deprecated entry point: use validate.
- name: Validate the input
  ansible.builtin.import_tasks: validate.yml
