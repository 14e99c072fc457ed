---
- name: Destroy
  hosts: localhost
  gather_facts: false
  vars_files: [../shared/root_login.yml]
  tasks:
    - name: Remove the fleets
      ansible.builtin.command:
        argv: ["{{ lookup('ansible.builtin.env', 'DBFLEET_LAB') }}", down, "{{ __fleet }}"]
      loop: "{{ lookup('ansible.builtin.env', 'LAB_UP') | split(' and ') }}"
      loop_control:
        index_var: number
      changed_when: true
      vars:
        __fleet: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_NAME') | replace('_', '-') }}{{ number or '' }}"
