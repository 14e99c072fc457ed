---
- name: Detect and check
  block:
    # What is the same for two names of one running machine, and for no two machines. A machine-id would not do, for copies of a virtual
    # machine share it. Containers share the start of their host, and have roots of their own.
    - name: Reach the node, and see which machine it is
      ansible.builtin.raw: >-
        echo "machine=$(cat /proc/sys/kernel/random/boot_id):$(stat -c %d:%i /)"; rpm -q --whatprovides rpm >/dev/null 2>&1 && echo packages=rpm;
        test ! -e {{ (fleet_state_dir ~ '/lock') | quote }} || echo locked
      check_mode: false
      changed_when: false
      ignore_unreachable: true
      failed_when: false
      register: __fleet_reached

    - name: Note which machine it is and which of the packages are for it, or why it cannot be looked at
      ansible.builtin.set_fact:
        fleet_machine: "{{ __fleet_reached | dbfleet.upgrade.fleet('machine') }}"
        fleet_packages: "{{ hostvars['localhost'].fleet_packages_read.results | dbfleet.upgrade.fleet('packages_of', fleet_wish, __fleet_told) }}"
        fleet_unreachable: "{{ '' if 'machine=' in __fleet_told else __fleet_reached | dbfleet.upgrade.fleet('reason') }}"
      vars:
        __fleet_told: "{{ __fleet_reached.stdout | default('') }}"

    - name: Leave a node alone that cannot be looked at, or has another run at work
      ansible.builtin.include_tasks: away.yml
      when: fleet_unreachable | length > 0 or 'locked' in __fleet_reached.stdout

    - name: Begin
      dbfleet.upgrade.node_journal:
        run_id: "{{ hostvars['localhost'].fleet_run.id }}"
        phase: preflight
        state: started
        write: false

    - name: Find out what runs here
      ansible.builtin.include_tasks: identify.yml
      when: fleet_path == 'auto'

    - name: Detect
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: detect

    - name: Check
      ansible.builtin.include_role:
        name: dbfleet.upgrade.{{ fleet_role }}
        tasks_from: preflight
        rolespec_validate: false

    - name: Read which backups the cleanup playbook removed
      ansible.builtin.slurp:
        src: "{{ fleet_state_dir }}/cleanup.json"
      register: fleet_cleanup_record
      failed_when: false
      when: hostvars['localhost'].fleet_run.direction == 'rollback'

    - name: Report configuration files that a package update would overwrite
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + fleet_unprotected_conffiles | dbfleet.upgrade.fleet('of_conffiles') }}"
      when: fleet_unprotected_conffiles | length > 0

  rescue:
    - name: Note what could not be looked at
      ansible.builtin.set_fact:
        fleet_findings: "{{ fleet_findings + [ansible_failed_result | dbfleet.upgrade.fleet('unseen', ansible_failed_task.name)] }}"

- name: Show the result of the checks
  dbfleet.upgrade.node_journal:
    run_id: "{{ hostvars['localhost'].fleet_run.id }}"
    phase: preflight
    state: "{{ 'failed' if 'error' in fleet_findings | map(attribute='severity') else 'ok' }}"
    detail: "{{ fleet_node | dbfleet.upgrade.fleet('detected', fleet_findings) }}"
    write: false
