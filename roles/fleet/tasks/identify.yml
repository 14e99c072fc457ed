---
- name: Query the installed packages
  dbfleet.upgrade.node_info:
    package: "{{ fleet_products[0].product.package }}"
    program: "{{ fleet_products[0].product.program }}"
    service: "{{ fleet_products[0].product.service }}"
    others: "{{ fleet_products[1:] | map(attribute='product') }}"
    state_dir: "{{ fleet_state_dir }}"
  register: __fleet_identified

- name: Choose the role
  ansible.builtin.set_fact:
    fleet_role: "{{ __fleet_identified | dbfleet.upgrade.fleet('role_of', fleet_products, __fleet_run.direction, group_names) }}"

- name: Refuse a host on which no known product is installed
  ansible.builtin.fail:
    msg: >-
      None of the products that this collection upgrades is installed as a package ({{ fleet_products | map(attribute='name') | join(', ') }}).
      Take the host out of the fleet (fleet_hosts), or install the product from its package.
  when: fleet_role | length == 0
