---
- name: Copy what was written since the last time
  ansible.builtin.import_tasks: transfer.yml

- name: See whether all clients write to both sides
  ansible.builtin.import_tasks: writers.yml

- name: Note who does not
  ansible.builtin.set_fact:
    influxdb_to_enterprise_missing: "{{ __influxdb_to_enterprise_old
      | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', __influxdb_to_enterprise_new) }}"
    influxdb_to_enterprise_watched: "{{ __influxdb_to_enterprise_old }}"
    fleet_phase_detail: "{{ __influxdb_to_enterprise_sent | dbfleet.upgrade.influxdb_to_enterprise('sent') }}"

- name: Leave it to a person to switch them
  ansible.builtin.set_fact:
    fleet_waiting: >-
      Have these clients write to the cluster too, and go on writing to the server: {{ influxdb_to_enterprise_missing | join(', ') }}
  when: influxdb_to_enterprise_missing | length > 0

- name: Copy what was written until they did
  when: influxdb_to_enterprise_missing | length == 0
  block:
    # Earlier, they would have worked on a part of the points.
    - name: Make the continuous queries
      ansible.builtin.include_tasks: metadata.yml
      vars:
        influxdb_to_enterprise_with_queries: true

    - name: Copy the rest
      ansible.builtin.include_tasks: transfer.yml
