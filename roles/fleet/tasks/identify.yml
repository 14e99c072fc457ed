---
- name: Inspect this host
  ansible.builtin.import_tasks: inspect_products.yml
  vars:
    __fleet_inspected: [{name: "{{ inventory_hostname }}"}]

- name: Select the product's role
  ansible.builtin.set_fact:
    fleet_role: "{{ __fleet_product_states.results[0] | dbfleet.upgrade.fleet('role_of', fleet_products, __fleet_run.direction, group_names) }}"
  when: __fleet_product_states.results[0].node is defined

- name: Require a supported product
  ansible.builtin.fail:
    msg: "{{ __fleet_no_product if 'node' in __fleet_product_states.results[0] else __fleet_product_states.results[0] | dbfleet.upgrade.fleet('reason') }}"
  when: fleet_role | length == 0
  vars:
    __fleet_no_product: >-
      No supported product was found ({{ fleet_products | map(attribute='name') | join(', ') }}).
      If its package or service has a custom name, set the role's variable, such as influxdb_service or influxdb_enterprise_package.
      Otherwise exclude the host with fleet_hosts.
