---
- name: Query the balancers
  ansible.builtin.include_tasks: query_balancers.yml

- name: Require another serving balancer
  ansible.builtin.fail:
    msg: >-
      No other balancer serves any more: {{ (cloudant_lb_seen | dbfleet.upgrade.cloudant_lb('last_balancer'))[0].message }}.
      What to do: bring another one up and run again. This one serves as before.
  when:
    - not cloudant_lb_alone
    - cloudant_lb_seen[1:] | dbfleet.upgrade.cloudant_lb('serving') | length == 0

# The failover restarts HAProxy, so a run that finds the out-of-service record keeps the baseline.
- name: Record the service
  ansible.builtin.include_tasks: service.yml
  vars:
    cloudant_lb_service_state: recorded
  when: cloudant_lb_mark | length == 0

- name: Record the balancer's state
  ansible.builtin.set_fact:
    cloudant_lb_mark: "{{ cloudant_lb_seen[0] | dbfleet.upgrade.cloudant_lb('mark', cloudant_lb_alone, __cloudant_lb_change) }}"
  vars:
    # Lets a later run finish a one-way change.
    __cloudant_lb_change:
      id: "{{ fleet_plan_node.backup_id }}"
      source: "{{ fleet_plan_node.from }}"
      target: "{{ fleet_plan_node.to }}"
      installer: "{{ cloudant_lb_installer | default('') }}"
  when: cloudant_lb_mark | length == 0

- name: Write the out-of-service record
  dbfleet.upgrade.node_note:
    path: "{{ cloudant_lb_mark_file }}"
    content: "{{ cloudant_lb_mark | to_json }}"

- name: Write the journal entry
  dbfleet.upgrade.node_journal:
    state_dir: "{{ fleet_state_dir }}"
    run_id: "{{ hostvars['localhost'].fleet_run.id }}"
    phase: "{{ fleet_phase_entered }}"
    state: note
    detail: "out of service{{ ', keepalived is stopped: the same command or recover starts it again' if cloudant_lb_mark.keepalived else '' }}"
    data: "{{ cloudant_lb_mark }}"

- name: Mark the balancer as out of service
  ansible.builtin.set_fact:
    cloudant_lb_is_out: "{{ cloudant_lb_mark.keepalived }}"

- name: Fail over the virtual address
  ansible.builtin.include_tasks: failover.yml
  when: cloudant_lb_mark.keepalived
