---
- name: Count what the server holds
  dbfleet.upgrade.influxdb_fingerprint:
    host: "{{ influxdb_to_enterprise_server.host }}"
    port: "{{ influxdb_to_enterprise_server.port }}"
    level: "{{ fleet_verify_level }}"
    row_budget: "{{ influxdb_fingerprint_row_budget | default(omit) }}"
    databases: "{{ influxdb_to_enterprise_move | dbfleet.upgrade.influxdb_to_enterprise('databases') }}"
    samples: 20
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_server_connection }}"
  register: __influxdb_to_enterprise_before
  delegate_to: "{{ influxdb_api_delegate | default('localhost') }}"
  become: false
  vars:
    ansible_become: false

# Each answers out of its own copies first. A point that a client has just written to the server may be on its way to the cluster.
- name: Count the same on each data node
  dbfleet.upgrade.influxdb_fingerprint:
    host: "{{ item.host }}"
    port: "{{ item.port }}"
    baseline: "{{ __influxdb_to_enterprise_before.fingerprint }}"
    compare_metadata: false
  module_defaults:
    group/dbfleet.upgrade.influxdb: "{{ influxdb_to_enterprise_connection }}"
  loop: "{{ influxdb_to_enterprise_move.data_nodes }}"
  loop_control:
    label: "{{ item.host }}"
  register: __influxdb_to_enterprise_after
  failed_when: __influxdb_to_enterprise_after.msg is defined
  until: __influxdb_to_enterprise_after.equal | default(false)
  retries: 3
  delay: 10
  delegate_to: "{{ influxdb_to_enterprise_delegate }}"
  become: false
  vars:
    ansible_become: false

- name: Note what the comparison says
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ __influxdb_to_enterprise_before.fingerprint
      | dbfleet.upgrade.influxdb_to_enterprise('compared_with', __influxdb_to_enterprise_after.results) }}"

- name: Fail unless every data node holds what the server holds
  ansible.builtin.fail:
    msg: >-
      The cluster lacks something ({{ fleet_fingerprint.sentence }}): {{ fleet_fingerprint.differences[:3] | join('; ') }}.
      What to do: see whether a client writes to the server alone, and run again, which copies the rest. Where it stays so, the cluster has lost
      what it had taken: remove {{ fleet_state_dir }}/transfer/finished.json on the server, and run again, which copies everything anew.
  when: fleet_fingerprint.differences | length > 0

- name: Require a complete comparison
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0

- name: Tell of it
  ansible.builtin.set_fact:
    fleet_phase_detail: "{{ fleet_fingerprint.sentence }} on each of {{ influxdb_to_enterprise_move.data_nodes | length }} data nodes"
