---
- name: Load the product's settings
  ansible.builtin.import_tasks: product_defaults.yml

- name: Check the backup directory and its free space
  dbfleet.upgrade.fleet_step: {step: fleet.survey_backup}
