---
- name: Notify the on-call engineer
  ansible.builtin.uri:
    url: "{{ webhook_url }}"
    method: POST
    body_format: json
    body:
      text: "{{ inventory_hostname }}: {{ fleet_outcome.status }}. {{ fleet_outcome.reason }}"
  delegate_to: localhost
  no_log: true
  vars:
    ansible_become: false
