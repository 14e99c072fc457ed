---
- name: Wait for a task that continues in the background
  dbfleet.upgrade.fleet_step: {step: fleet.open_round}
  timeout: 0
  run_once: true
  delegate_to: "{{ __fleet_controller }}"
  delegate_facts: true
  # The controller needs no login; see playbooks/vars/controller_login.yml.
  vars: {
    ansible_connection: local, ansible_become: false, ansible_become_password: "", ansible_ssh_user: "", ansible_ssh_pass: "",
    ansible_ssh_private_key_file: "", ansible_pipelining: false, ansible_remote_tmp: ~/.ansible/tmp, ansible_async_dir: ~/.ansible_async}

- name: Run the round, whatever happens to other nodes
  block:
    - name: Run the round
      block:
        - name: Resume the node if its task has ended
          ansible.builtin.include_tasks: resume.yml
          when: __fleet_replays and not __fleet_is_set_aside

      rescue:
        - name: Handle a failure that the procedure has not recorded
          ansible.builtin.import_tasks: unrecorded_failure.yml

  rescue:
    - name: Handle a failure that the procedure has not recorded
      ansible.builtin.import_tasks: unrecorded_failure.yml
