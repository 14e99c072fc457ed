---
- name: Change the version
  ansible.builtin.include_tasks: change_drained.yml
  vars:
    influxdb_enterprise_change: swap

- name: Require that the new version is running
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']

# Another restart would not help a cluster that waits for something.
- name: Disable the automatic rollback from here on
  ansible.builtin.set_fact:
    fleet_standing: "{{ influxdb_enterprise_failure_advice }}"

- name: Wait for the node to rejoin the cluster
  ansible.builtin.include_tasks: wait_for_rejoin.yml

- name: Record the downtime
  ansible.builtin.set_fact:
    fleet_standing: "{{ influxdb_enterprise_failure_advice }}"
    fleet_phase_detail: "{{ fleet_plan_node.to }} serves, down for {{ fleet_swap | dbfleet.upgrade.influxdb_enterprise('downtime') }}"
