---
- name: Query the balancers
  ansible.builtin.include_tasks: query_balancers.yml
  when: cloudant_lb_stats_url | length > 0

- name: Run the upgrade checks
  ansible.builtin.include_tasks: preflight_upgrade.yml
  when: hostvars['localhost'].fleet_run.direction == 'upgrade'

# An unfinished change is rolled back without checks, because its balancer may be down.
- name: Run the rollback checks
  ansible.builtin.set_fact:
    fleet_findings: "{{ (cloudant_lb_node | dbfleet.upgrade.cloudant_db('one_way')) if cloudant_db_flavour == 'cloudant'
      else cloudant_lb_seen | dbfleet.upgrade.cloudant_lb('last_balancer') }}"
  when:
    - hostvars['localhost'].fleet_run.direction == 'rollback'
    - fleet_kept.unfinished is none

- name: Record whether this is the last serving balancer
  ansible.builtin.set_fact:
    cloudant_lb_alone: "{{ 'last-balancer' in fleet_findings | map(attribute='id') }}"
