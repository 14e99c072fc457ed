---
- name: Request the balancer's URL and the virtual URL
  dbfleet.upgrade.http_info:
    url: "{{ item }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
  loop:
    - "{{ cloudant_lb_endpoint.url }}"
    - "{{ cloudant_lb_endpoint.virtual_url }}"
  register: __cloudant_lb_responses
  check_mode: false
  failed_when: false
  when: item | length > 0
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false

- name: Record the findings
  ansible.builtin.set_fact:
    fleet_findings: "{{ cloudant_lb_node | dbfleet.upgrade.cloudant_lb('preflight', fleet_target_version, __settings, __seen, __responses,
      __under_way) }}"
  vars:
    __seen: "{{ cloudant_lb_seen | default([]) }}"
    __under_way: "{{ __seen | map(attribute='name') | list | dbfleet.upgrade.cloudant_lb('going_on', hostvars) }}"
    __responses:
      own: "{{ __cloudant_lb_responses.results[0] }}"
      virtual: "{{ __cloudant_lb_responses.results[1] }}"
    __settings:
      cloudant_lb_url: "{{ cloudant_lb_endpoint.url }}"
      cloudant_lb_stats_url: "{{ cloudant_lb_endpoint.stats_url }}"
      cloudant_lb_virtual_url: "{{ cloudant_lb_endpoint.virtual_url }}"
      cloudant_lb_config: "{{ cloudant_lb_config }}"
      offer: "{{ cloudant_lb_offer }}"

- name: Run the product's checks
  ansible.builtin.include_tasks: "preflight_{{ cloudant_db_flavour }}.yml"
  when:
    - cloudant_lb_node.resume is none
    - cloudant_lb_node.version != fleet_target_version or fleet_node.revision is defined
