---
# One operation on the node: install, stop, take the snapshot, restore the metastore and convert the shards if needed, and start.
# The restore is that of influxdb_metastore_restore. It is no task of its own, because the swap must survive a lost controller:
# between two tasks, the server would stay down.
- name: Swap to the target version, with the metastore restore if needed
  dbfleet.upgrade.fleet_step: {step: influxdb.swap}

- name: Repeat the backup and the swap if the metadata or a shard changed in between
  ansible.builtin.include_tasks: retry.yml
  when: influxdb_retries

- name: Fail unless the new version is running
  ansible.builtin.fail:
    msg: "{{ fleet_swap.error }}"
  when: fleet_swap.outcome not in ['swapped', 'unchanged']
