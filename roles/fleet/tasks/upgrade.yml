---
# One wave. Besides its own nodes, it has those that are staged or checked before it.
- name: Check whether the wave can start
  dbfleet.upgrade.fleet_step: {step: fleet.open_wave}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
  # The controller needs no login; see playbooks/vars/controller_login.yml.
  vars: &no_login {
    ansible_connection: local, ansible_become: false, ansible_become_password: "", ansible_ssh_user: "", ansible_ssh_pass: "",
    ansible_ssh_private_key_file: "", ansible_pipelining: false, ansible_remote_tmp: ~/.ansible/tmp, ansible_async_dir: ~/.ansible_async}

- name: Wait for the soak time
  dbfleet.upgrade.fleet_step: {step: fleet.wait_for_soak}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  vars: *no_login
  when: hostvars['localhost'].fleet_wave_timing.soak > 0

- name: Stage the nodes that a deadline or a retry has put off
  ansible.builtin.include_tasks: stage.yml
  when: fleet_staging_wave > 0 and inventory_hostname in hostvars['localhost'].fleet_staging

- name: Check that the changed nodes are still healthy
  dbfleet.upgrade.fleet_step: {step: fleet.check_health}

- name: Decide which nodes start
  dbfleet.upgrade.fleet_step: {step: fleet.start_wave}
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
  vars: *no_login

# Ansible runs the hosts with the same loop item together, and one such group after another.
- name: Change the wave's nodes, batch by batch
  ansible.builtin.include_tasks: change.yml
  loop:
    - "{{ hostvars['localhost'].fleet_batches[inventory_hostname] | default({}) }}"
  loop_control:
    loop_var: __fleet_batch
    label: "{{ __fleet_batch.number | default('none') }}"
  when: inventory_hostname in hostvars['localhost'].fleet_decisions
