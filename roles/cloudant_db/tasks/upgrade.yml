---
# Every task between enter_maintenance.yml and the end of maintenance mode in rejoin.yml keeps the node out of rotation.
- name: Load the state from before the upgrade
  ansible.builtin.import_tasks: load_state.yml

- name: Enable the automatic rollback
  ansible.builtin.set_fact:
    fleet_swap: {outcome: begun}
  when: cloudant_db_flavour == 'couchdb'

- name: Upgrade the node in maintenance mode
  vars:
    cloudant_db_wanted: "{{ fleet_plan_node.to }}"
    cloudant_db_upgrading: true
  block:
    - name: Take the node out of service
      ansible.builtin.include_tasks: enter_maintenance.yml

    - name: Install the new version
      ansible.builtin.include_tasks: "install_{{ cloudant_db_flavour }}.yml"

    - name: Return the node to service
      ansible.builtin.include_tasks: rejoin.yml

  always:
    - name: Restore the debconf answer
      ansible.builtin.import_tasks: restore_debconf.yml

- name: Summarize the upgrade
  ansible.builtin.set_fact:
    fleet_standing: ""
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves; {{ fleet_fingerprint.after | dbfleet.upgrade.cloudant_db('proved') }}; out of service for
      {{ (cloudant_db_returned | float - cloudant_db_left | float) | round | int }} s"
