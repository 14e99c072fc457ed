---
argument_specs:
  main:
    short_description: Copy shards until each has as many copies as its retention policy wants
    description:
      - For all hosts of the clusters, meta and data nodes. They are asked with the variables that they have for
        P(dbfleet.upgrade.influxdb_enterprise#role), and logged in to only to see how much room there is.
    author: dbfleet contributors
    options:
      influxdb_rebalance_remove:
        description: Also move shards from full data nodes to empty ones, and remove copies that no retention policy wants.
        type: bool
        default: false
      influxdb_rebalance_truncate:
        description:
          - Close the current shards where later ones would have more copies, or where a data node has no shard yet.
          - Future-dated points block this. Set it to V(false) then, or add C(future-points) to C(fleet_accept).
        type: bool
        default: true
      influxdb_rebalance_wait:
        description: Seconds to wait for shards that cannot be copied yet. After that the run ends well, and the next one goes on.
        type: int
        default: 0
      influxdb_rebalance_copies:
        description: How many shards are copied at a time.
        type: int
        default: 2
      influxdb_rebalance_compare:
        description: Compare every value of all replicas at the end of each run. A replica is compared before its removal in any case.
        type: bool
        default: true
      influxdb_rebalance_data_dir:
        description: Folder of the data on the data nodes (C(dir) in C([data])).
        type: path
        default: /var/lib/influxdb/data
      influxdb_rebalance_ssl:
        description: Whether the meta nodes speak HTTPS. What data nodes speak, they tell.
        type: bool
        default: false
      influxdb_rebalance_method:
        description:
          - How changes are sent. V(auto) uses HTTP for InfluxDB Cluster and C(influxd-ctl) for InfluxDB Enterprise.
          - C(influxd-ctl) runs on the host C(influxdb_enterprise_delegate).
        type: str
        choices: [auto, http, influxd-ctl]
        default: auto
