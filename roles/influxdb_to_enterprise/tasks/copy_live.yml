---
- name: Copy new and changed values
  ansible.builtin.import_tasks: transfer.yml

- name: Check whether all clients write to both sides
  ansible.builtin.import_tasks: writers.yml

- name: Record the copy and the clients that write to the server only
  ansible.builtin.set_fact:
    influxdb_to_enterprise_watched: "{{ __influxdb_to_enterprise_server_writers }}"
    fleet_phase_detail: "{{ __influxdb_to_enterprise_sent | dbfleet.upgrade.influxdb_to_enterprise('sent') }}"
    fleet_waiting: "{{ 'Have these clients write to the cluster too, and keep writing to the server: ' ~ influxdb_to_enterprise_missing | join(', ')
      if influxdb_to_enterprise_missing else '' }}"

- name: Copy the writes from before dual writing began
  when: influxdb_to_enterprise_missing | length == 0
  block:
    # Any earlier, they would aggregate incomplete data.
    - name: Create the continuous queries
      ansible.builtin.include_tasks: metadata.yml
      vars:
        influxdb_to_enterprise_with_queries: true

    - name: Copy the rest
      ansible.builtin.include_tasks: transfer.yml
