---
- name: See who still writes
  ansible.builtin.import_tasks: writers.yml

- name: Fail where somebody does
  ansible.builtin.fail:
    msg: >-
      The server was not stopped, as clients write to it: {{ __influxdb_to_enterprise_writers | join(', ') }}.
      Expected: all clients write to the cluster alone. What to do: take these off the server, and run again.
  when: __influxdb_to_enterprise_writers | length > 0
  vars:
    __influxdb_to_enterprise_writers: "{{ __influxdb_to_enterprise_old | dbfleet.upgrade.influxdb_to_enterprise('writers') }}"

- name: See whether something was written since the last copy
  ansible.builtin.import_tasks: transfer.yml
  vars:
    influxdb_to_enterprise_is_trial: true

- name: Copy and compare it, too
  when: __influxdb_to_enterprise_sent.progress.shards_done < __influxdb_to_enterprise_sent.progress.shards_total
  block:
    - name: Copy it
      ansible.builtin.include_tasks: transfer.yml

    - name: Compare
      ansible.builtin.include_tasks: compare.yml

- name: Require a complete comparison before the source is stopped
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

- name: Stop the server, for good
  ansible.builtin.service:
    name: "{{ influxdb_node.service.name }}"
    state: stopped
    enabled: false

- name: Write down on it that its data has moved
  dbfleet.upgrade.node_note:
    path: "{{ influxdb_to_enterprise_note }}"
    content: "{{ influxdb_to_enterprise_move.note | combine({'moved': true}) | to_json }}"

- name: Tell of it
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ influxdb_node.service.name }} is stopped and disabled; its data stays where it is"
