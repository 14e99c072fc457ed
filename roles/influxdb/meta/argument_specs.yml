---
argument_specs:
  detect:
    short_description: Detect the InfluxDB version, directories and metadata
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
        description: Path of the influxd binary on the node.
        type: path
        default: /usr/bin/influxd
      influxdb_config_path:
        description: Path of the configuration on the node. By default it is detected from the process or the service.
        type: str
        default: ""
      influxdb_config_method:
        description:
          - V(keep) leaves the configuration file untouched if the new version reads it with the same effect, and otherwise edits
            only the lines that must change. If the file cannot be edited in place, it is merged.
          - The edits give renamed sections and keys their new names, and comment out keys that the old version ignored. New ports stay
            closed, and usage reporting stays off if it was off. New limits on series, tag values, request size and rows are set to 0 (unlimited).
          - V(merge) always copies your settings into the new package's file. Your comments are lost.
        type: str
        choices: [keep, merge]
        default: keep
      influxdb_compaction_guard:
        description:
          - On a node with tsi1, stop the start scripts of 1.11 and later from compacting the series files, which corrupts that index.
          - With V(false), remove that command yourself. The verification still fails if a compaction has happened.
        type: bool
        default: true
      influxdb_api_delegate:
        description:
          - Host that queries the HTTP API. C(localhost) is the controller, which sends requests without TLS through the node's SSH connection.
        type: str
        default: localhost
      influxdb_api_host:
        description:
          - Address or name of the server's HTTP API. Must match the certificate where HTTPS is on.
          - If set, the controller connects directly, even without TLS.
        type: str
        default: C(ansible_host), or the configured address if the node is the delegate
      influxdb_api_port:
        description: Port of the server's HTTP API. 0 means the one in the configuration.
        type: int
        default: 0
      influxdb_ca_path:
        description: Path of the CA bundle on O(influxdb_api_delegate).
        type: str
        default: The CA certificates of that host
      influxdb_validate_certs:
        description: Verify the server's certificate.
        type: bool
        default: true
      influxdb_admin_user:
        description: Name of an InfluxDB user with all privileges. Required if authentication is enabled.
        type: str
        default: ""
      influxdb_admin_password:
        description: Password of that user.
        type: str
        default: ""
      influxdb_timeout:
        description: Timeout in seconds for one HTTP response. In a trial, a continuous query may take twice as long, and one of yours ten times.
        type: int
        default: 30
      influxdb_ready_timeout:
        description:
          - Seconds that the server's start may make no progress. Opening shards and loading indexes count as progress.
        type: int
        default: 600
      influxdb_backup:
        description:
          - Backup to take in addition to the copy of the configuration, service files and meta directory.
          - C(metadata) exports the metadata with C(influxd backup).
          - C(portable) (1.5 and later) and C(legacy) include all data, and need as much free disk space as the data.
          - C(none-acknowledged) adds nothing.
        type: str
        choices: [metadata, portable, legacy, none-acknowledged]
        default: metadata
      influxdb_metastore_attempts:
        description:
          - From 0.10 and 0.11, the number of attempts if the metadata changes between its backup and the stop. The node then stays on the old version.
        type: int
        default: 3
      influxdb_convert_shards:
        description:
          - Convert b1 and bz1 shards, which the target cannot read. Downtime grows with their size. The original files are kept in C(DATA_DIR.dbfleet-b1).
          - The smallest shard of each format is converted on a copy first.
          - If the conversion loses a point, other than NaN and infinite values, all shards are restored.
          - A shard with points only in its WAL is refused until a restart of the old version has flushed them.
        type: bool
        default: false
      influxdb_tsm_program:
        description: Path of C(influx_tsm) on the node. By default it is taken from the new package.
        type: str
        default: ""
      influxdb_verify_method:
        description:
          - C(auto) verifies the data against a snapshot, and by query if the node has b1 or bz1 shards or no disk space for a snapshot.
          - C(query) takes no snapshot. It is slower, and reports overwrites and deletes by clients as differences.
          - A comparison by query, also that of a cluster's replicas, does not see values that are stored outside their shard's time range.
        type: str
        choices: [auto, query]
        default: auto
      influxdb_trial:
        description:
          - Whether an upgrade or requested rollback is first tried on a clone of the data, and compared with the live server.
          - C(auto) runs the trial where memory and disk space allow. Otherwise the plan says why it is left out.
          - C(always) starts it with whatever memory is spare, and refuses a node on which it cannot run. C(never) skips it.
        type: str
        choices: [auto, always, never]
        default: auto
      influxdb_trial_full_census:
        description: Count every value on both servers in the trial. The live server then reads all of its data.
        type: bool
        default: false
        version_added: 0.3.0
      influxdb_trial_queries:
        description:
          - Read-only InfluxQL queries that the trial runs on both versions, each with C(database), C(query) and optionally C(name).
          - Between two versions of 2.x, C(query) can be Flux that only reads. It needs no C(database), and C(org) can name its organization.
          - An error or different rows stop the run before any change.
          - A query is listed as not checked if it runs out of memory, or takes more than ten times O(influxdb_timeout).
        type: list
        elements: dict
        default: []
        version_added: 0.3.0
      influxdb_rollback_data:
        description:
          - The data with which the playbook C(dbfleet.upgrade.rollback) starts the old version. An automatic rollback always keeps the data.
          - C(keep) keeps everything that was written since the upgrade.
          - C(snapshot) restores the snapshot from before the upgrade, and moves the current data aside.
        type: str
        choices: [keep, snapshot]
        default: keep
      influxdb_catch_up:
        description:
          - Backfill the runs of tasks and continuous queries that the restart has skipped, or that came before writers had resent.
          - Only plain downsampling is backfilled, and no stored value is replaced. The report lists the other runs.
          - If a client writes a point at the moment when the backfill writes the same point, the client's value can be overwritten.
          - If false, the report only lists the skipped runs.
        type: bool
        default: true
        version_added: 0.4.0
      influxdb_catch_up_delay:
        description:
          - Seconds after the restart that writers get to resend their points. A longer downtime raises it, to at most 120.
          - The run waits only if a task or a continuous query was due.
        type: int
        default: 30
        version_added: 0.4.0
      influxdb_catch_up_limit:
        description: The most runs of one task or continuous query to backfill. The latest ones run, and the report names the others.
        type: int
        default: 100
        version_added: 0.4.0
      influxdb_fingerprint_row_budget:
        description: Maximum number of counts that a comparison by query records; V(0) is unlimited. Reaching it makes the verification partial.
        type: int
        default: 0
  preflight:
    author: dbfleet contributors
    short_description: Run the preflight checks
    description:
      - Changes nothing. Sets C(fleet_findings) and C(fleet_config).
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages and the new configuration
    description:
      - Writes to the state directory, and tests that the new binary starts with the merged configuration.
    options: *options
  backup:
    author: dbfleet contributors
    short_description: Take and check the backup, and save the baseline for the verification
    description:
      - Writes only to the state directory. Sets C(fleet_backup).
    options: *options
  baseline:
    author: dbfleet contributors
    short_description: Record the state that a restart is compared with
    description: Fails before the stop if the server would not start with its configuration.
    options: *options
  restart:
    author: dbfleet contributors
    short_description: Restart the server, with the hook while_stopped
    description: Sets C(fleet_swap). Fails if the hook has changed the version.
    options: *options
  upgrade:
    author: dbfleet contributors
    short_description: Change the version in one operation on the node
    description:
      - Installs the package, restarts the service and waits for the new version. This continues if the connection is lost. Sets C(fleet_swap).
    options: *options
  verify:
    author: dbfleet contributors
    short_description: Verify the version and the data
    description:
      - Sets C(fleet_fingerprint) and saves the verdict in the state directory. A failure lists the first differences.
    options: *options
  stage_rollback:
    author: dbfleet contributors
    short_description: Try the old version before a requested rollback
    description:
      - Writes only to the state directory. Adds to C(fleet_findings).
    options: *options

  rollback:
    author: dbfleet contributors
    short_description: Restore the old version and verify it
    description:
      - Points written since the upgrade are kept, unless O(influxdb_rollback_data=snapshot).
      - Index files that the old version cannot use move to C(DATA_DIR.dbfleet-aside). From 1.11 or later, those are the C(_series) and the
        tsi1 indexes of each database whose series file was compacted. Across 1.11 or 2.5 after a crash, they are C(fields.idx) and
        C(fields.idxl) in the shards that have a C(fields.idxl). Across 1.7, 1.5 or 1.4, they are the tsi1 indexes. Across 1.5, they include
        C(_series), which earlier versions mistake for shards.
    options: *options
