---
- name: Start the change, and lose the connection if the test asks for it
  ansible.builtin.set_fact:
    fleet_swap: {outcome: swapped}
    fleet_health_options: "{{ {'ready': {'url': ping_url ~ inventory_hostname, 'version': fleet_plan_node.to}} if ping_url is defined else {} }}"
    ansible_connection: "{{ 'ssh' if lost | default(false) else ansible_connection }}"
    ansible_ssh_common_args: -o ProxyCommand=false

- name: Write the new version
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  vars:
    __fleet_command: >-
      sleep {{ delay | default(0) }}; cd {{ fleet_state_dir }};
      echo {{ fleet_plan_node.to }} > version; echo upgrade {{ inventory_hostname }} >> ../events; {{ afterwards | default('true') }}
  changed_when: true

- name: Run the further steps that the test asks for
  ansible.builtin.include_tasks: command.yml
  loop: "{{ range(commands | default([]) | length) | list }}"
  loop_control:
    loop_var: command_number
