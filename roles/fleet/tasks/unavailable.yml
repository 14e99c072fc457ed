---
- name: Recover the node through its API
  ansible.builtin.include_role:
    name: dbfleet.upgrade.{{ fleet_remote_role }}
    tasks_from: remote
  when:
    - fleet_unreachable | length > 0
    - fleet_remote_role | default('') | length > 0
    - __fleet_servers_allows_remote

- name: Skip the node
  ansible.builtin.meta: end_host
