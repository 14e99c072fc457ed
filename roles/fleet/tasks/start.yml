---
# A package URL may hold credentials. Input errors appear in the report.
- name: Select the hosts, validate their settings and read the packages
  dbfleet.upgrade.fleet_step: {step: fleet.start_run}
  no_log: true
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
  # The controller needs no login; see playbooks/vars/controller_login.yml.
  vars: {
    __fleet_matched: "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group | default(__fleet_default_hosts | default('all')))) }}",
    ansible_connection: local, ansible_become: false, ansible_become_password: "", ansible_ssh_user: "", ansible_ssh_pass: "",
    ansible_ssh_private_key_file: "", ansible_pipelining: false, ansible_remote_tmp: ~/.ansible/tmp, ansible_async_dir: ~/.ansible_async}
