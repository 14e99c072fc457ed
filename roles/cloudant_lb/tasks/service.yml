---
# cloudant_lb_service_state is recorded or compared.
- name: Record or compare the service
  dbfleet.upgrade.node_service:
    state: "{{ cloudant_lb_service_state }}"
    product: haproxy
    service: "{{ cloudant_lb_service }}"
    program: "{{ cloudant_lb_program }}"
    config: "{{ cloudant_lb_config }}"
    url: "{{ cloudant_lb_endpoint.stats_url or omit }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
    timeout: 5
    backup_dir: "{{ cloudant_lb_backup_dir }}"
    accept: "{{ fleet_accept }}"
  register: fleet_service

- name: Require the same service
  ansible.builtin.fail:
    msg: "{{ fleet_service.objection }}"
  when: fleet_service.objection | default('') | length > 0
