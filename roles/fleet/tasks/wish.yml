---
# Deprecated entry point: use settings.
- name: Collect the settings
  ansible.builtin.import_tasks: settings.yml
