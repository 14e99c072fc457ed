---
- name: Create
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  vars:
    lab: "{{ lookup('ansible.builtin.env', 'DBFLEET_LAB') }}"
    inventory: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/inventory"
  tasks:
    - name: Start the fleets
      ansible.builtin.command:
        argv: "{{ [lab, 'up', __fleet, '--quick', '--inventory', inventory ~ '/' ~ __fleet ~ '.yml'] + item | split }}"
      loop: "{{ lookup('ansible.builtin.env', 'LAB_UP') | split(' and ') }}"
      loop_control:
        index_var: number
      changed_when: true
      vars:
        __fleet: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_NAME') | replace('_', '-') }}{{ number or '' }}"

    - name: Locate the packages
      ansible.builtin.command:
        argv: "{{ [lab, 'packages'] + lookup('ansible.builtin.env', 'LAB_PACKAGES') | split }}"
      changed_when: false
      register: packages

    - name: Save the package location for the other playbooks
      ansible.builtin.copy:
        content: "{{ {'all': {'vars': {'lab_packages': packages.stdout}}} | to_nice_yaml }}"
        dest: "{{ inventory }}/packages.yml"
        mode: "0644"
