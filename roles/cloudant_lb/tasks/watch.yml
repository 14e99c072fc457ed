---
# A failed measurement is reported, but does not fail the upgrade.
- name: Monitor the virtual address
  dbfleet.upgrade.http_watch:
    state: "{{ cloudant_lb_watch }}"
    path: "{{ cloudant_lb_watch_file }}"
    url: "{{ cloudant_lb_endpoint.virtual_url }}"
    ca_path: "{{ cloudant_lb_ca_path or omit }}"
  register: __cloudant_lb_watched
  failed_when: false
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
  when: cloudant_lb_virtual_url | length > 0

- name: Record the downtime of the virtual address
  ansible.builtin.set_fact:
    fleet_swap: "{{ fleet_swap | dbfleet.upgrade.cloudant_lb('watched', __cloudant_lb_watched) }}"
  when: cloudant_lb_watch == 'stopped' and fleet_swap | length > 0
