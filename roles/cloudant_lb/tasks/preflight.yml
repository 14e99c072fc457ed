---
- name: Find the cluster's other balancers
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.find_peers}

# A task of its own, because a step cannot become root on another host.
- name: Read each balancer's IP addresses, and check its keepalived
  dbfleet.upgrade.fleet_step: {step: fleet.run_command}
  vars:
    __fleet_command: "{{ item.argv }}"
  loop: "{{ cloudant_lb_probes }}"
  delegate_to: "{{ item.host }}"
  register: __cloudant_lb_probed
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  when: cloudant_lb_stats_url | length > 0

- name: Check the balancer, its peers and the packages
  dbfleet.upgrade.fleet_step: {step: cloudant_lb.preflight}
