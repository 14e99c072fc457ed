---
- name: Check whether the run can still change a node
  dbfleet.upgrade.fleet_step: {step: fleet.open_backups}
  run_once: true
  delegate_to: localhost
  delegate_facts: true

- name: Load the product's settings
  ansible.builtin.import_tasks: product_defaults.yml

- name: Copy the files to the full backup, read them back, and try them
  dbfleet.upgrade.fleet_step: {step: fleet.write_backup}

- name: Write the manifest, if every member of the cluster has its copy
  dbfleet.upgrade.fleet_step: {step: fleet.finish_backup}
