---
# Inspects the hosts in __fleet_inspected, each given as {name}. The caller handles failures.
- name: Inspect the installed products and the state directory
  dbfleet.upgrade.node_info:
    package: "{{ __fleet_inspection.products[0].package }}"
    program: "{{ __fleet_inspection.products[0].program }}"
    service: "{{ __fleet_inspection.products[0].service }}"
    others: "{{ __fleet_inspection.products[1:] }}"
    state_dir: "{{ __fleet_inspection.state_dir }}"
  delegate_to: "{{ item.name }}"
  loop: "{{ __fleet_inspected }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fleet_product_states
  failed_when: false
  ignore_unreachable: true
