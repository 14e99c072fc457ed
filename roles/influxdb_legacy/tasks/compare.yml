---
# Compares the cluster's data with the fingerprint in influxdb_legacy_copies: its first node does, and speaks for all.
- name: Compare
  when: inventory_hostname == influxdb_legacy_first
  block:
    - name: Read the fingerprint taken before
      ansible.builtin.slurp:
        src: "{{ influxdb_legacy_copies }}/fingerprint.json"
      register: __influxdb_legacy_before

    - name: Count the same again
      ansible.builtin.include_tasks: fingerprint.yml
      vars:
        influxdb_legacy_baseline: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"

    - name: Note what the comparison says
      ansible.builtin.set_fact:
        fleet_fingerprint: "{{ __influxdb_legacy_kept | dbfleet.upgrade.influxdb_legacy('compared', __influxdb_legacy_print) }}"
      vars:
        __influxdb_legacy_kept: "{{ __influxdb_legacy_before | dbfleet.upgrade.influxdb_legacy('read_note') }}"

    - name: Prove that the data is what it was
      ansible.builtin.fail:
        msg: "{{ fleet_fingerprint.sentence }}: {{ fleet_fingerprint.differences | join('; ') }}"
      when: not __influxdb_legacy_print.equal

- name: Take over what the first node proved
  ansible.builtin.set_fact:
    fleet_fingerprint: "{{ hostvars[influxdb_legacy_first].fleet_fingerprint | default({}) }}"

- name: Fail where it proved nothing
  ansible.builtin.fail:
    msg: "The data of the cluster is not proved: {{ influxdb_legacy_first }} compares it, and {{ fleet_fingerprint.sentence | default('could not') }}"
  when: fleet_fingerprint.differences | default(['none']) | length > 0

- name: Require a complete or accepted comparison
  ansible.builtin.fail:
    msg: "{{ fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) }}"
  when: fleet_fingerprint | dbfleet.upgrade.fleet('objection', fleet_accept) | length > 0
