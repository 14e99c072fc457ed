---
argument_specs:
  main:
    short_description: Copy shards until each has the replication factor of its retention policy
    description:
      - Run it on all meta and data nodes. It uses the connection variables of P(dbfleet.upgrade.influxdb_enterprise#role).
      - It locks the nodes as an upgrade does, with C(fleet_state_dir) and C(fleet_break_lock). So it cannot run at the same time as an
        upgrade, rollback, backup or restore of the cluster, or while an upgrade is unfinished.
      - A join does not begin during a rebalance. If a rebalance starts just before a joining server has become a member, the join fails
        and is rolled back.
    author: dbfleet contributors
    options:
      influxdb_rebalance_remove:
        description: Also move shards from full data nodes to empty ones, and remove surplus replicas.
        type: bool
        default: false
      influxdb_rebalance_truncate:
        description:
          - Truncate the current shards if new ones would have more replicas, or if a data node has no shard yet.
          - Future-dated points block this. Set it to V(false) then, or add C(future-points) to C(fleet_accept).
        type: bool
        default: true
      influxdb_rebalance_wait:
        description: Seconds to wait for shards that cannot be copied yet. After that the run succeeds, and the next one continues.
        type: int
        default: 0
      influxdb_rebalance_copies:
        description: How many shards are copied at a time.
        type: int
        default: 2
      influxdb_rebalance_compare:
        description:
          - Compare every value of all replicas at the end of each run. A replica is compared before its removal in any case.
          - If a write has recreated a lost shard, the comparison can fail until you remove the incomplete replica and rebalance again.
          - The comparison can report a false difference, or name the wrong shard, if a truncated shard has future-dated points or a whole
            shard was lost.
        type: bool
        default: true
      influxdb_rebalance_data_dir:
        description: Data directory of the data nodes (C(dir) in C([data])).
        type: path
        default: /var/lib/influxdb/data
      influxdb_rebalance_ssl:
        description: Whether the meta nodes use HTTPS. For data nodes this is detected.
        type: bool
        default: false
      influxdb_rebalance_method:
        description:
          - How changes are sent. V(auto) uses HTTP for InfluxDB Cluster and C(influxd-ctl) for InfluxDB Enterprise.
          - C(influxd-ctl) runs on the host C(influxdb_enterprise_delegate).
        type: str
        choices: [auto, http, influxd-ctl]
        default: auto
