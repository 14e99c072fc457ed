---
argument_specs:
  detect:
    short_description: Detect the InfluxDB version, directories and metadata
    description:
      - Changes nothing. Sets C(fleet_node) and C(influxdb2_node).
      - Every entry point also reads the variables of P(dbfleet.upgrade.influxdb#role).
    author: dbfleet contributors
    options: &options
      influxdb_token:
        description:
          - The operator token. Coming from 1.x, the new server gets it, so generate one, for example with C(openssl rand -hex 32).
        type: str
        default: ""
      influxdb_org:
        description: Coming from 1.x, the organization to create. Its primary user is C(influxdb_admin_user).
        type: str
        default: ""
      influxdb_v2_dir:
        description:
          - Coming from 1.x, the directory for C(influxd.bolt), C(influxd.sqlite) and C(engine).
          - By default C(/var/lib/influxdb) if the data is there, or else C(influxdb2) beside the data directory.
        type: str
        default: ""
      influxdb_translate_queries:
        description:
          - Coming from 1.x, replace each plain continuous query by a Flux task, if the trial verifies that both give the same values.
          - If false, no task is created, and C(continuous-queries) blocks for every query.
        type: bool
        default: true
        version_added: 0.8.0
  preflight:
    author: dbfleet contributors
    short_description: Run the preflight checks
    description:
      - Changes nothing. Sets C(fleet_findings), and C(fleet_config) if the node runs 1.x.
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages, and try the new version
    description:
      - Writes only to the state directory.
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
      - Points written since the upgrade are kept, unless C(influxdb_rollback_data) is V(snapshot).
    options: *options
