---
# The plays of every upgrade, migration and rollback; see docs/architecture.md.
# No play needs localhost, which --limit removes. It is listed so that a run without any reachable node still reaches its report.
# A controller step runs on the play's first host, and stores its facts on localhost.
# localhost comes last, because a login that is given with -e, such as a password by host, may render only for the nodes.
- name: Collect upgrade settings
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', fleet_hosts | default(fleet_group | default('all')), allow_empty=true) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  tasks:
    - name: Collect the settings
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: begin
        rolespec_validate: false

# Bad input is refused before any node is contacted.
- name: Validate settings and packages
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts',
    query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group | default('all'))) + ['localhost']) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Start the run
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: validate
        rolespec_validate: false

- name: Run preflight checks
  hosts: "{{ ['localhost'] + (hostvars['localhost'].fleet_selected_hosts | default([])) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    - name: Skip the controller
      ansible.builtin.meta: end_host
      when: inventory_hostname not in hostvars['localhost'].fleet_selected_hosts | default([])

    - name: Inspect the node
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: detect
        rolespec_validate: false

# A dry run skips from here to the report.
- name: Plan
  hosts: &everyone "{{ query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group | default('all'))) + ['localhost'] }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Plan the run
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: plan
        rolespec_validate: false
      vars:
        __fleet_fails_later: true

# Everything that can fail without affecting a service. With a deadline or interrupted nodes, staging waits for the cluster's first wave.
- name: Lock and stage
  hosts: "{{ ['localhost'] + (hostvars['localhost'].fleet_selected_hosts if hostvars['localhost'].fleet_planned | default([]) else []) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    # One task for both, because even a skipped task costs a process for each host.
    - name: Prepare every node before the first one changes
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: "{{ __fleet_preparation }}"
        rolespec_validate: false
      vars:
        __fleet_stages_in_waves: true
      # Without a loop item that differs, Ansible would include the same file for all hosts.
      loop:
        - "{{ 'stage' if inventory_hostname in hostvars['localhost'].fleet_planned | default([]) else 'postpone' }}"
      loop_control:
        loop_var: __fleet_preparation
      when: inventory_hostname in hostvars['localhost'].fleet_planned | default([]) + hostvars['localhost'].fleet_postponed | default([])

- name: Queue
  hosts: *everyone
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Queue the waves if every node is ready
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: queue
        rolespec_validate: false

# Losing a whole serial batch would end the playbook. So all waves are in one play, and each host includes the waves in
# which it is staged, changed or checked.
# An unreachable host runs no rescue, and a rescue clears a failure. So success is recorded, and a node in an unknown
# state counts as failed.
- name: Change the nodes, wave by wave
  hosts: "{{ (hostvars['localhost'].fleet_queue + hostvars['localhost'].fleet_selected_hosts
    if hostvars['localhost'].fleet_queue | default([]) else []) + ['localhost'] }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    - name: Run the waves
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: waves
        rolespec_validate: false

- name: Unlock
  hosts: "{{ ['localhost'] + (hostvars['localhost'].fleet_locked | default([])) + (hostvars['localhost'].fleet_watched | default([])) }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: true
  tasks:
    - name: Release the locks
      ansible.builtin.include_role:
        name: dbfleet.upgrade.fleet
        tasks_from: release
        rolespec_validate: false
      when: inventory_hostname in hostvars['localhost'].fleet_locked | default([]) + hostvars['localhost'].fleet_watched | default([])

- name: Report
  hosts: *everyone
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Report the results
      ansible.builtin.import_role:
        name: dbfleet.upgrade.fleet
        tasks_from: report
        rolespec_validate: false
      vars:
        __fleet_fails_later: true

# Ansible ends a playbook once every host of a play has failed. So nothing runs after a failed run, and only these hosts are blamed.
- name: Set the exit code
  hosts: "{{ hostvars['localhost'].fleet_blamed | default([])
    or query('ansible.builtin.inventory_hostnames', fleet_hosts | default(fleet_group | default('all'))) + ['localhost'] }}"
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  gather_facts: false
  become: false
  vars_files: [vars/controller_login.yml]
  tasks:
    - name: Fail unless every planned node is finished and verified
      ansible.builtin.fail:
        msg: "{{ 'The plan was refused' if hostvars['localhost'].fleet_planning.verdict == 'refused' else 'The run failed' }}. See the verdict above."
      when: inventory_hostname in hostvars['localhost'].fleet_blamed | default([])
