---
# A rollback must keep what was written since the upgrade, so it gets a baseline of its own. Nothing here may prevent it.
- name: Inspect the snapshots
  ansible.builtin.include_tasks: snapshots.yml

# 0.10 and 0.11 continue with the metadata from before the upgrade, so the first fingerprint remains their baseline.
- name: Use a snapshot even if the upgrade had none
  ansible.builtin.set_fact:
    influxdb_uses_snapshot: true
  when:
    - not fleet_plan_node.from | dbfleet.upgrade.influxdb('has_raft')
    - not influxdb_subject | dbfleet.upgrade.influxdb('snapshot_obstacle', __influxdb_snapshots.next, influxdb_verify_method)

- name: Renew the fingerprint
  ansible.builtin.include_tasks: renew_fingerprint.yml
  when: not influxdb_uses_snapshot or influxdb_subject.kind is defined
