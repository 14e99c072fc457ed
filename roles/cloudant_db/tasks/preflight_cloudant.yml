---
- name: Gather the distribution facts
  ansible.builtin.setup:
    gather_subset: [distribution]
    filter: [ansible_distribution, ansible_distribution_major_version, ansible_os_family]
  register: __cloudant_db_system

- name: Record the request counters
  ansible.builtin.set_fact:
    cloudant_db_counted: "{{ __cloudant_db_balancers.results }}"

- name: Watch for client traffic
  ansible.builtin.pause:
    seconds: "{{ cloudant_db_traffic_watch }}"
  when: cloudant_db_balancer_list | length > 0

- name: Query the load balancers again
  ansible.builtin.include_tasks: query_balancers.yml

- name: Check weatherreport, the traffic and the installer
  ansible.builtin.set_fact:
    fleet_findings: "{{ fleet_findings + (__cloudant_db_weather | dbfleet.upgrade.cloudant_db('of_weather')) + __cloudant_db_traffic + __cloudant_db_unfit }}"
  vars:
    __cloudant_db_traffic: "{{ cloudant_db_counted | dbfleet.upgrade.cloudant_db('of_traffic', __cloudant_db_balancers.results,
      cloudant_db_traffic_is_off | bool) }}"
    __cloudant_db_unfit: "{{ cloudant_db_offer | dbfleet.upgrade.cloudant_db('of_installer', fleet_package, __cloudant_db_system.ansible_facts) }}"
