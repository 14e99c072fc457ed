---
argument_specs:
  detect:
    short_description: Detect the version, configuration and data of the node
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_recovery) and C(influxdb_legacy_node).
    author: dbfleet contributors
    options: &options
      influxdb_legacy_package:
        description: Name of the package.
        type: str
        default: influxdb
      influxdb_legacy_service:
        description: Name of the service that runs InfluxDB.
        type: str
        default: influxdb
      influxdb_legacy_program:
        description: Path of the server binary. Its processes are identified by its base name.
        type: path
        default: /usr/bin/influxdb
      influxdb_legacy_config_path:
        description: Path of the configuration on the node.
        type: path
        default: /opt/influxdb/shared/config.toml
      influxdb_legacy_host:
        description: Name or address of the API, as seen from the node. Must match the certificate of an HTTPS-only server.
        type: str
        default: The configuration's C(bind-address), or C(127.0.0.1)
      influxdb_legacy_validate_certs:
        description: Verify the server's certificate.
        type: bool
        default: true
      influxdb_legacy_ca_path:
        description: Path, on the node, of the CA certificates that the server's certificate is verified with.
        type: str
        default: The CA certificates of the node
      influxdb_legacy_admin_user:
        description: Name of a cluster administrator.
        type: str
        default: root
      influxdb_legacy_admin_password:
        description: Password of that administrator.
        type: str
        default: ""
      influxdb_legacy_timeout:
        description: Timeout in seconds for one request, such as counting a series in one shard.
        type: int
        default: 60
      influxdb_legacy_ready_timeout:
        description: Seconds that the server's start may make no progress. For a restart without a change of version, the total wait.
        type: int
        default: 600
      influxdb_legacy_backup:
        description:
          - What is copied while the service is stopped, for a rollback. V(copy) is raft, wal and all shards.
          - V(none-acknowledged) leaves out the shards. 0.8 opens those of 0.7 for writing; that changes their files, but not their data.
        type: str
        choices: [copy, none-acknowledged]
        default: copy
      influxdb_legacy_quiet_port:
        description: Port that the new version uses until clients are admitted. It must be free.
        type: int
        default: 18086
      influxdb_legacy_shard_spaces:
        description:
          - The shard spaces of each database, as lists in the order in which they are to be evaluated, the most specific first.
          - The keys of a space are those of the server, V(name), V(regex), V(retentionPolicy) (V(inf)), V(shardDuration) (V(7d)),
            V(replicationFactor) (that of 0.7) and V(split) (V(1)).
          - A database that is not listed gets two spaces derived from C([sharding]). They are V(long_term) and V(short_term), with infinite
            retention and the replication factor of 0.7.
        type: dict
        default: {}
      influxdb_legacy_pause:
        description: The server's pause after every 10,000 migrated points, as a Go duration. V(0s) disables it.
        type: str
        default: 100ms
      influxdb_legacy_migration_timeout:
        description: Seconds without another migrated shard after which the run stops waiting. The migration continues; run again to resume waiting.
        type: int
        default: 86400
      influxdb_legacy_fingerprint_row_budget:
        description: Maximum number of counts that a comparison by query records; V(0) is unlimited. Reaching it makes the verification partial.
        type: int
        default: 0
      influxdb_legacy_cleanup:
        description: Remove the shards of 0.7 once their migration is verified.
        type: bool
        default: false
  preflight:
    short_description: Check whether the data can be migrated and rolled back
    description:
      - Changes nothing. Sets C(fleet_findings).
    author: dbfleet contributors
    options: *options
  stage:
    short_description: Stage both packages and the temporary configuration
    description:
      - Changes nothing but the state directory.
    author: dbfleet contributors
    options: *options
  backup:
    short_description: Copy the configuration, and take the fingerprint of the cluster
    description:
      - Changes nothing but the state directory. The directories are copied later, when the service is stopped. Sets C(fleet_backup).
    author: dbfleet contributors
    options: *options
  upgrade:
    short_description: Change the version of all nodes of the cluster, create the shard spaces and migrate the data
    description:
      - Once clients are admitted, a failure leaves the node as it is (C(fleet_safe_state)). Sets C(fleet_swap).
    author: dbfleet contributors
    options: *options
  verify:
    short_description: Verify the version and the data, and optionally remove the old shards
    description:
      - Sets C(fleet_fingerprint).
    author: dbfleet contributors
    options: *options
  rollback:
    short_description: Restore the old version and its data on all nodes of the cluster
    description:
      - Sets C(fleet_swap).
    author: dbfleet contributors
    options: *options
