---
argument_specs:
  detect:
    short_description: Inspect a server and its target cluster
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_recovery), C(fleet_phases) and C(influxdb_to_enterprise_move).
      - The server is queried with the variables of P(dbfleet.upgrade.influxdb#role), the cluster with those that its nodes have for
        P(dbfleet.upgrade.influxdb_enterprise#role).
    author: dbfleet contributors
    options: &options
      influxdb_to_enterprise_method:
        description: V(copy) migrates while the server runs, and then retires it. V(join) makes the server a data node, with downtime.
        type: str
        choices: [copy, join]
        default: copy
      influxdb_to_enterprise_hostname:
        description: For V(join), the name by which the cluster reaches the new data node. Empty means the inventory name.
        type: str
        default: ""
      influxdb_to_enterprise_license_key:
        description: For V(join), the InfluxDB Enterprise license key. Never logged.
        type: str
        default: ""
      influxdb_to_enterprise_license_path:
        description: For V(join), the path of the license file on the server, instead of a key.
        type: str
        default: ""
      influxdb_to_enterprise_config:
        description:
          - For V(join), further settings of the data node, as a dictionary of sections and top-level keys.
          - A setting that the server left at its default gets the data node's default. The run may not notice that the two differ.
        type: dict
        default: {}
      influxdb_to_enterprise_cluster:
        description: The C(fleet_cluster) of the target, if the group C(influxdb_enterprise) has several clusters.
        type: str
        default: ""
      influxdb_to_enterprise_databases:
        description: Names or patterns of the databases to migrate. Empty selects all.
        type: list
        elements: str
        default: []
      influxdb_to_enterprise_replication:
        description: The replication factor. V(0) means the number of data nodes, at most three.
        type: int
        default: 0
      influxdb_to_enterprise_passwords:
        description: Passwords by name, for users that the cluster lacks. Not needed for InfluxDB Cluster, which accepts their hashes.
        type: dict
        default: {}
      influxdb_to_enterprise_conflicts:
        description: Whether the cluster keeps a value that a client may have changed there, or the server's value overwrites it.
        type: str
        choices: [keep, overwrite]
        default: keep
      influxdb_to_enterprise_transfer:
        description:
          - V(auto) sends cold shards to InfluxDB Cluster as files. V(values) sends and compares everything by value, which is far slower.
          - Files go to port 8088 of the data nodes, which must use TLS if the API uses HTTPS.
            They bypass the cluster's C(max-series-per-database) and C(max-values-per-tag).
        type: str
        choices: [auto, values]
        default: auto
      influxdb_to_enterprise_compare:
        description: V(auto) verifies shards that were sent as files by checksum and by queries. V(values) reads every value through each data node.
        type: str
        choices: [auto, values]
        default: auto
      influxdb_to_enterprise_influxd_ctl:
        description:
          - For V(copy) into InfluxDB Enterprise, the path of C(influxd-ctl) on the server. If set, each database that the cluster lacks is
            backed up and restored before the values are copied and compared. Not tested on InfluxDB Enterprise, so try it on a test cluster first.
          - Copy the binary from a meta node. Both sides must run 1.5 or later, and the meta nodes must not require authentication.
            The server must reach port 8088 of every data node, and its state directory needs space for the largest database.
          - Disable anti-entropy on the data nodes, and keep clients off the cluster until the first run ends. Then enable anti-entropy again.
          - A restore can bring back recently deleted values (C(values-extra)). Afterwards, a query can return a value twice if it lies outside
            its shard's time range. To repeat a restore, drop the database in the cluster.
        type: str
        default: ""
      influxdb_to_enterprise_ssl:
        description: Whether the meta nodes use HTTPS. For data nodes this is detected.
        type: bool
        default: false
      influxdb_to_enterprise_ca_path:
        description: PEM file on the server's host with the certificate authorities (CAs) to trust for HTTPS.
        type: str
        default: Those that the host trusts
      influxdb_to_enterprise_patience:
        description: Seconds to retry a write while the data nodes are down or overloaded.
        type: int
        default: 600
      influxdb_to_enterprise_watch:
        description: Seconds for which each side is watched for clients that write.
        type: int
        default: 10
      influxdb_to_enterprise_wait:
        description: Seconds to wait for clients that do not write to both sides yet. After that the run ends with the status C(waiting).
        type: int
        default: 0
      influxdb_to_enterprise_finish:
        description: For V(copy), stop and disable the server once no client writes to it and the cluster has every value.
        type: bool
        default: false
  preflight:
    short_description: Check the migration or its rollback
    description:
      - Changes nothing. Sets C(fleet_findings).
    author: dbfleet contributors
    options: *options
  stage:
    short_description: Prepare the migration
    description:
      - V(copy) restores backups if requested, and creates the metadata in the cluster. V(join) stages the packages and the configuration.
      - Sets C(fleet_staged_detail).
    author: dbfleet contributors
    options: *options
  upgrade:
    short_description: Replace the server with an empty data node and add it to the cluster
    description:
      - For V(join) only. Sets C(fleet_swap).
    author: dbfleet contributors
    options: *options
  copy:
    short_description: Copy the data into the cluster
    description:
      - V(copy) sets C(fleet_waiting) until all clients write to both sides. V(join) also creates the metadata and rebalances.
    author: dbfleet contributors
    options: *options
  compare:
    short_description: Compare every value in the server's files with each data node
    description:
      - Sets C(fleet_fingerprint), and fails on differences that are not accepted. Copies writes that arrived after the last copy.
    author: dbfleet contributors
    options: *options
  finish:
    short_description: Complete the migration
    description:
      - V(copy) sets C(fleet_waiting), or stops the server on request, copies and compares once more, and restarts it if that fails.
      - V(join) creates the continuous queries and records the result.
    author: dbfleet contributors
    options: *options
  stage_rollback:
    short_description: Test that the OSS server starts with the settings made since the join
    description:
      - For V(join) only. Changes only the state directory.
    author: dbfleet contributors
    options: *options
  rollback:
    short_description: Remove the data node from the cluster and restore the OSS server
    description:
      - For V(join) only. Sets C(fleet_swap) and C(fleet_fingerprint).
    author: dbfleet contributors
    options: *options
  verify:
    short_description: Check that the cluster of a migrated server responds
    description:
      - Changes nothing.
    author: dbfleet contributors
    options: *options
