---
- name: Upgrade HAProxy load balancers
  ansible.builtin.import_playbook: _engine.yml
  vars:
    fleet_group: haproxy
    fleet_path: cloudant_lb
