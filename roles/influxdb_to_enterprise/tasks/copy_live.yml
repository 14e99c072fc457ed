---
- name: Copy new and changed values
  ansible.builtin.import_tasks: transfer.yml

- name: Check whether all clients write to both sides
  ansible.builtin.import_tasks: writers.yml

- name: Record the clients that write to the server only
  ansible.builtin.set_fact:
    influxdb_to_enterprise_missing: "{{ __influxdb_to_enterprise_old
      | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', __influxdb_to_enterprise_new) }}"
    influxdb_to_enterprise_watched: "{{ __influxdb_to_enterprise_old }}"
    fleet_phase_detail: "{{ __influxdb_to_enterprise_sent | dbfleet.upgrade.influxdb_to_enterprise('sent') }}"

- name: Wait for the operator to enable dual writes
  ansible.builtin.set_fact:
    fleet_waiting: >-
      Have these clients write to the cluster too, and keep writing to the server: {{ influxdb_to_enterprise_missing | join(', ') }}
  when: influxdb_to_enterprise_missing | length > 0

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
