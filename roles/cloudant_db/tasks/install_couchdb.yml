---
- name: Install the package
  ansible.builtin.include_tasks: swap.yml

# Once the new version runs, a failure leaves a cluster member in maintenance mode to catch up. A single node is rolled back.
- name: Record the result of the swap
  ansible.builtin.set_fact:
    fleet_swap: "{{ __cloudant_db_swap }}"
    fleet_standing: "{{ cloudant_db_standing.couchdb if __cloudant_db_started and cloudant_db_node.nodes | length > 1
      else cloudant_db_standing.down if fleet_standing and __cloudant_db_swap.outcome == 'failed' else fleet_standing }}"
  vars:
    __cloudant_db_started: "{{ __cloudant_db_swap.outcome in ['swapped', 'unchanged'] }}"

- name: Require that the new version started
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']
