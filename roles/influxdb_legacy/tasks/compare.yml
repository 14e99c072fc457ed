---
# Compares the cluster's data with the baseline, on the first node only.
- name: Compare on the first node
  when: inventory_hostname == influxdb_legacy_first
  vars:
    influxdb_legacy_baseline: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"
  block:
    - name: Read the baseline fingerprint
      ansible.builtin.slurp:
        src: "{{ influxdb_legacy_backup_dir }}/fingerprint.json"
      register: __influxdb_legacy_before

    - name: Compare with the baseline
      ansible.builtin.include_tasks: fingerprint.yml

    - name: Record the comparison
      ansible.builtin.set_fact:
        fleet_fingerprint: "{{ influxdb_legacy_baseline | dbfleet.upgrade.influxdb_legacy('compared', influxdb_legacy_fingerprint) }}"

    - name: Require unchanged data
      ansible.builtin.fail:
        msg: "{{ fleet_fingerprint.sentence }}: {{ fleet_fingerprint.differences | join('; ') }}"
      when: not influxdb_legacy_fingerprint.equal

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
