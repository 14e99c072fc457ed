---
- name: Check whether the run can still change a node
  dbfleet.upgrade.fleet_step: {step: fleet.open_backups}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
  # The controller needs no login; see playbooks/vars/controller_login.yml.
  vars: {
    ansible_connection: local, ansible_become: false, ansible_become_password: "", ansible_ssh_user: "", ansible_ssh_pass: "",
    ansible_ssh_private_key_file: "", ansible_pipelining: false, ansible_remote_tmp: ~/.ansible/tmp, ansible_async_dir: ~/.ansible_async}

- name: Load the product's settings
  ansible.builtin.import_tasks: product_defaults.yml

- name: Copy the files to the full backup, read them back, and try them
  dbfleet.upgrade.fleet_step: {step: fleet.write_backup}
  timeout: 0  # the copy and the trial are limited by their progress

- name: Write the manifest, if every member of the cluster has its copy
  dbfleet.upgrade.fleet_step: {step: fleet.finish_backup}
