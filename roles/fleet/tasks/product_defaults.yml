---
- name: Load the defaults of the product's role
  ansible.builtin.include_role:
    name: dbfleet.upgrade.{{ fleet_role }}
    public: true
    rolespec_validate: false
    apply:
      when: false
