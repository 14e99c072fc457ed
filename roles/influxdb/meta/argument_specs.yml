---
argument_specs:
  detect:
    short_description: Find out which InfluxDB runs on the node, where its files are and what it holds
    description:
      - Changes nothing. Sets C(fleet_node) and C(influxdb_node).
    author: dbfleet contributors
    options: &options
      influxdb_package:
        description: Name of the package.
        type: str
        default: influxdb
      influxdb_service:
        description: Name of the service that runs InfluxDB.
        type: str
        default: influxdb
      influxdb_program:
        description: Path of the server program on the node.
        type: path
        default: /usr/bin/influxd
      influxdb_config_path:
        description: Path of the configuration on the node. Found from the running process or its service where it is not given.
        type: str
        default: ""
      influxdb_api_delegate:
        description:
          - The host from which the server's HTTP API is asked. C(localhost) is the controller. The name of the node itself
            (C({{ inventory_hostname }})) suits a server that listens on its loopback address only; the node then needs the Python
            library C(influxdb).
        type: str
        default: localhost
      influxdb_api_host:
        description: Address or name of the server's HTTP API. Must match the certificate where HTTPS is on.
        type: str
        default: C(ansible_host), or the configured address when asked from the node itself
      influxdb_api_port:
        description: Port of the server's HTTP API. 0 means the one in the configuration.
        type: int
        default: 0
      influxdb_ca_path:
        description: Path, on the host that asks, of the CA certificates that the server's certificate is verified with.
        type: str
        default: The CA certificates of that host
      influxdb_validate_certs:
        description: Verify the server's certificate.
        type: bool
        default: true
      influxdb_admin_user:
        description: Name of an InfluxDB user with all privileges. Needed where authentication is on.
        type: str
        default: ""
      influxdb_admin_password:
        description: Password of that user.
        type: str
        default: ""
        no_log: true
      influxdb_timeout:
        description: Upper limit in seconds for one answer of the server.
        type: int
        default: 30
      influxdb_ready_timeout:
        description:
          - Upper limit in seconds for the start of the server. It answers only after it has opened every shard.
        type: int
        default: 600
      influxdb_backup:
        description:
          - What is backed up before the upgrade, beside configuration, unit and environment files and the metadata folder, which are always copied.
          - C(metadata) adds the metadata as the server itself exports it.
          - C(portable) (1.5 and later) and C(legacy) add all data, opened and checked. They need as much free disk as the data.
          - C(none-acknowledged) adds nothing.
        type: str
        choices: [metadata, portable, legacy, none-acknowledged]
        default: metadata
      influxdb_metastore_attempts:
        description:
          - From 0.10 and 0.11 only. So many times the change is tried when the metadata changes between its backup and the stop. After that
            the node serves the old release as before.
        type: int
        default: 3
      influxdb_convert_shards:
        description:
          - Convert shards in the formats b1 and bz1, which the target does not read, while the service is stopped. How long that takes depends
            on their size. Their former files are kept beside the data folder. See M(dbfleet.upgrade.influxdb_convert_shards).
          - A conversion of the smallest shard of each format is rehearsed before anything is changed.
        type: bool
        default: false
      influxdb_tsm_program:
        description: Path, on the node, of the influx_tsm that converts them. The one that the new release brings where it is not given.
        type: str
        default: ""
      influxdb_verify_method:
        description:
          - C(auto) verifies the data against a snapshot, and by query if the node has b1 or bz1 shards or no disk space for a snapshot.
          - C(query) takes no snapshot. It is slower, and reports overwrites and deletes by clients as differences.
        type: str
        choices: [auto, query]
        default: auto
      influxdb_rollback_data:
        description:
          - The data with which the playbook C(dbfleet.upgrade.rollback) starts the old version. An automatic rollback always keeps the data.
          - C(keep) keeps everything that was written since the upgrade.
          - C(snapshot) restores the snapshot from before the upgrade, and moves the current data aside.
        type: str
        choices: [keep, snapshot]
        default: keep
      influxdb_fingerprint_row_budget:
        description: The most counts that a comparison by query records; V(0) is unlimited. Reaching it makes the verification partial.
        type: int
        default: 0
  preflight:
    author: dbfleet contributors
    short_description: Run every check on what was detected
    description:
      - Changes nothing. Sets C(fleet_findings) and C(fleet_config).
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages and the new configuration
    description:
      - Changes nothing but the state folder. The new release's own program validates the new configuration.
    options: *options
  backup:
    author: dbfleet contributors
    short_description: Take and check the backup, and save the baseline for the verification
    description:
      - Changes nothing but the state folder.
    options: *options
  upgrade:
    author: dbfleet contributors
    short_description: Change the release in one operation on the node
    description:
      - See M(dbfleet.upgrade.node_swap). Sets C(fleet_swap).
    options: *options
  verify:
    author: dbfleet contributors
    short_description: Prove that the node serves the target and holds what it held
    description:
      - Changes nothing. Fails with the first differences named.
    options: *options
  rollback:
    author: dbfleet contributors
    short_description: Put the old release back and prove that it serves
    description:
      - See M(dbfleet.upgrade.node_swap). Points written since the upgrade are kept, unless O(influxdb_rollback_data=snapshot).
    options: *options
