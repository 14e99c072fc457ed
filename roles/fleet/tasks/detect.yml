---
- name: Detect and check
  block:
    # Cloned virtual machines share their machine-id, and containers share their host's boot id, so the root inode is added.
    - name: Connect and identify the machine
      ansible.builtin.raw: >-
        echo "machine=$(cat /proc/sys/kernel/random/boot_id):$(stat -c %d:%i /)"; rpm -q --whatprovides rpm >/dev/null 2>&1 && echo packages=rpm;
        test ! -e {{ (fleet_state_dir ~ '/lock') | quote }} || echo locked; test ! -e {{ (fleet_state_dir ~ '/hooks-pending') | quote }} || echo hooks-pending
      check_mode: false
      changed_when: false
      ignore_unreachable: true
      failed_when: false
      register: __fleet_reached

    - name: Select the node's packages, hooks and peers
      ansible.builtin.set_fact:
        fleet_machine: "{{ __fleet_reached | dbfleet.upgrade.fleet('machine') }}"
        fleet_packages: "{{ hostvars['localhost'].fleet_packages_read.results | dbfleet.upgrade.fleet('packages_of', fleet_wish, __fleet_probe) }}"
        fleet_peers: "{{ __fleet_start.peers.get(inventory_hostname, []) }}"
        fleet_hook_files: "{{ __fleet_start.hooks.get(inventory_hostname, {}) }}"
        fleet_hooks_pending: "{{ 'hooks-pending' in __fleet_probe and inventory_hostname in __fleet_start.hooks }}"
        fleet_unreachable: "{{ '' if 'machine=' in __fleet_probe else __fleet_reached | dbfleet.upgrade.fleet('reason') }}"
      vars:
        __fleet_probe: "{{ __fleet_reached.stdout | default('') }}"

    - name: Skip a node that is unreachable or locked by another run
      ansible.builtin.include_tasks: unavailable.yml
      when: fleet_unreachable | length > 0 or 'locked' in __fleet_reached.stdout

    - name: Record the start of the preflight checks
      dbfleet.upgrade.node_journal:
        run_id: "{{ __fleet_run.id }}"
        phase: preflight
        state: started
        write: false

    - name: Identify the product
      ansible.builtin.include_tasks: identify.yml
      when: fleet_path == 'auto'

    - name: Detect the installation
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect

    - name: Run the path's checks
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: preflight
        rolespec_validate: false

    # One condition for all of them, because even a skipped task costs a process for each host.
    - name: Check removed backups, unprotected configuration files, hooks and peers
      ansible.builtin.include_tasks: optional_checks.yml
      when: __fleet_run.direction == 'rollback' or [fleet_unprotected_conffiles, fleet_hook_files, fleet_peers] is any

  rescue:
    - name: Report the check that could not run
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + [ansible_failed_result | dbfleet.upgrade.fleet('unseen', ansible_failed_task.name)] }}"

- name: Show the result of the checks
  dbfleet.upgrade.node_journal:
    run_id: "{{ __fleet_run.id }}"
    phase: preflight
    state: "{{ 'failed' if fleet_findings | dbfleet.upgrade.fleet('speaking_against', fleet_accept) else 'ok' }}"
    detail: "{{ fleet_node | dbfleet.upgrade.fleet('detected', fleet_findings) }}"
    write: false
