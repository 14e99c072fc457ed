---
# Compares the cluster's data with the fingerprint in influxdb_legacy_copies, on the first node only.
- name: Compare on the first node
  when: inventory_hostname == influxdb_legacy_first
  block:
    - name: Read the baseline fingerprint
      ansible.builtin.slurp:
        src: "{{ influxdb_legacy_copies }}/fingerprint.json"
      register: __influxdb_legacy_before

    - name: Compare with the baseline
      ansible.builtin.include_tasks: fingerprint.yml
      vars:
        influxdb_legacy_baseline: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"

    - name: Record the comparison
      ansible.builtin.set_fact:
        fleet_fingerprint: "{{ __influxdb_legacy_kept | dbfleet.upgrade.influxdb_legacy('compared', __influxdb_legacy_fingerprint) }}"
      vars:
        __influxdb_legacy_kept: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"

    - name: Require unchanged data
      ansible.builtin.fail:
        msg: "{{ fleet_fingerprint.sentence }}: {{ fleet_fingerprint.differences | join('; ') }}"
      when: not __influxdb_legacy_fingerprint.equal

- name: Copy the first node's comparison
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ hostvars[influxdb_legacy_first].fleet_fingerprint | default({}) }}"

- name: Require a successful comparison on the first node
  ansible.builtin.fail:
    msg: "The data of the cluster is not verified. Result on {{ influxdb_legacy_first }}: {{ fleet_fingerprint.sentence | default('none') }}"
  when: fleet_fingerprint.differences | default(['none']) | length > 0

- name: Require a complete or accepted comparison
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0
