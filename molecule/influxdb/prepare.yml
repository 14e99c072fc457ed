---
- name: Prepare
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Add the fixture, with its awkward names and a subscription, to the production data
      ansible.builtin.command:
        argv: ["{{ lookup('ansible.builtin.env', 'DBFLEET_LAB') }}", data, influxdb, "{{ inventory_hostname }}"]
      delegate_to: localhost
      changed_when: true

    - name: Add custom settings
      ansible.builtin.replace:
        path: /etc/influxdb/influxdb.conf
        regexp: "^  # {{ item.key }} = .*$"
        replace: "  {{ item.key }} = {{ item.value }}"
      loop:
        - {key: max-row-limit, value: "25000"}
        - {key: cache-snapshot-memory-size, value: "31457280"}

    - name: Apply the settings
      ansible.builtin.systemd_service:
        name: influxdb
        state: restarted

    - name: Wait for the server to set up _internal, which changes its metadata
      ansible.builtin.uri:
        url: http://{{ ansible_host }}:8086/query?q=SHOW+SHARD+GROUPS
        return_content: true
      delegate_to: localhost
      register: shard_groups
      until: "'\"_internal\"' in shard_groups.content | default('')"
      retries: 30
      delay: 1

    - name: Read the node's data
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -B, "{{ molecule_scenario_directory }}/holdings.py", "{{ ansible_host }}"]
      delegate_to: localhost
      changed_when: false
      register: holdings

    - name: Save the result for the verifier
      ansible.builtin.copy:
        content: "{{ holdings.stdout }}"
        dest: "{{ molecule_ephemeral_directory }}/holdings-{{ inventory_hostname }}.json"
        mode: "0644"
      delegate_to: localhost

    - name: List files and processes
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: before

- name: Run in check mode
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Run the playbook with --check
      ansible.builtin.command:
        argv: [ansible-playbook, dbfleet.upgrade.influxdb, --inventory, "{{ molecule_ephemeral_directory }}/inventory", --check, --diff]
      environment:
        ANSIBLE_FORCE_COLOR: "0"
        ANSIBLE_NOCOLOR: "1"
      changed_when: false
      register: check

    - name: Find the plan and the configuration diff in its output
      ansible.builtin.assert:
        that: item in check.stdout
        fail_msg: "{{ item }} is not in the output: {{ check.stdout }}"
        quiet: true
      loop:
        - "Plan: upgrade to 1.4.3, package influxdb 1.4.3"
        - "influx1  -        1.3.9  1.4.3  influxdb  1     upgrade"
        - "influx2  -        1.3.9  1.4.3  influxdb  2     upgrade"
        - "influx3  -        1.3.9  1.4.3  influxdb  2     upgrade"
        - "Verdict: go. 3 nodes to be upgraded to 1.4.3"
        - "--- before: /etc/influxdb/influxdb.conf"
        - "+[ifql]"

    - name: Verify that no plan or report could be mistaken for a real one
      ansible.builtin.stat:
        path: "{{ fleet_report_dir }}"
      register: reports
      failed_when: reports.stat.exists

- name: Verify that check mode changed nothing
  hosts: influxdb
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: List files and processes again
      ansible.builtin.script: ../shared/effects.sh
      changed_when: false
      register: after

    - name: Fail if the lists differ
      ansible.builtin.assert:
        that: after.stdout_lines == before.stdout_lines
        fail_msg: "Changed in check mode: {{ after.stdout_lines | symmetric_difference(before.stdout_lines) }}"
        quiet: true

- name: Change the data during the upgrade
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Start the clients
      ansible.builtin.import_tasks: ../shared/tasks/start_clients.yml
      vars:
        clients_of: >-
          {{ groups.influxdb | map('extract', hostvars, 'ansible_host')
             | zip(groups.influxdb | map('extract', hostvars, 'lab_model')) | flatten }}
