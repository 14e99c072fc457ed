---
argument_specs:
  detect:
    short_description: Detect the node's kind, version and cluster membership
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_recovery) and C(influxdb_enterprise_node).
    author: dbfleet contributors
    options: &options
      influxdb_enterprise_package:
        description: Package name, if it differs from the vendor's.
        type: str
        default: C(influxdb-meta) or C(influxdb-data)
      influxdb_enterprise_service:
        description: Service name, if it differs from the vendor's.
        type: str
        default: C(influxdb-meta) or C(influxdb)
      influxdb_enterprise_config_path:
        description: Path of the configuration on the node.
        type: str
        default: The path that the service uses, else the packaged one
      influxdb_enterprise_host:
        description:
          - Name or address of the node itself, as seen from O(influxdb_enterprise_delegate). Never a load balancer's.
          - If set, the controller connects directly, even without TLS.
        type: str
        default: C(ansible_host)
      influxdb_enterprise_meta_port:
        description: HTTP port of the meta nodes. Used only if no meta node is in the run.
        type: int
        default: 8091
      influxdb_enterprise_compaction_guard:
        description:
          - On a node with tsi1, stop the start scripts of 1.11 and later from compacting the series files, which corrupts that index.
          - With V(false), remove that command yourself. The verification still fails if a compaction has happened.
        type: bool
        default: true
      influxdb_enterprise_delegate:
        description:
          - The host that queries the nodes over HTTP. C(localhost) is the controller. It needs the Python libraries C(influxdb) and
            C(requests).
        type: str
        default: localhost
      influxdb_enterprise_ca_path:
        description: Path of the CA certificates on O(influxdb_enterprise_delegate).
        type: str
        default: Those of the Python library requests
      influxdb_enterprise_validate_certs:
        description: Verify certificates.
        type: bool
        default: true
      influxdb_enterprise_admin_user:
        description: Name of an administrator of the cluster, if authentication is enabled.
        type: str
        default: ""
      influxdb_enterprise_admin_password:
        description: Password of that administrator.
        type: str
        default: ""
      influxdb_enterprise_shared_secret:
        description: The C(shared-secret) in C([meta]) of the meta nodes, to log in to them with a token instead of the password. It is never sent.
        type: str
        default: ""
      influxdb_enterprise_internal_shared_secret:
        description:
          - The C(internal-shared-secret) of the meta nodes. A server that joins the cluster gets it as C(meta-internal-shared-secret).
          - If it is empty, a join uses O(influxdb_enterprise_shared_secret).
        type: str
        default: ""
      influxdb_enterprise_backup:
        description:
          - C(metadata) copies each node's configuration, unit and environment files and metadata directory.
          - C(full) adds a verified backup of all data, on the meta leader's disk. It is refused for InfluxDB Cluster, which has no backup
            command, and for meta nodes with authentication, because C(influxd-ctl) takes a password only on its command line.
        type: str
        choices: [metadata, full]
        default: metadata
      influxdb_enterprise_balancers:
        description:
          - Every HAProxy in front of the data nodes. A data node is drained during its change, which needs C(stats admin).
        type: list
        elements: dict
        default: []
        options:
          stats_url:
            description: URL of the statistics page (C(stats uri)).
            type: str
            required: true
          stats_user:
            description: User of the page.
            type: str
          stats_password:
            description: Password of the page.
            type: str
          backend:
            description: Name of the backend that has the data nodes as servers.
            type: str
            required: true
          validate_certs:
            description: Verify the certificate of an HTTPS page.
            type: bool
            default: true
          ca_path:
            description: Path of the CA certificates for the page.
            type: str
      influxdb_enterprise_server:
        description: The node's server in the balancers, by name or address. By default matched by address or inventory name.
        type: str
        default: ""
      influxdb_enterprise_timeout:
        description: Timeout in seconds for one request.
        type: int
        default: 30
      influxdb_enterprise_ready_timeout:
        description: Seconds that a node's start may make no progress. Opening shards and loading indexes count as progress.
        type: int
        default: 600
      influxdb_enterprise_settle_limit:
        description:
          - Seconds to wait for a changed node to rejoin the cluster. Gossip takes up to half a minute.
          - Also limits the waits for load balancers, and how long hinted handoff queues may go without shrinking before a change.
        type: int
        default: 120
      influxdb_enterprise_handoff_limit:
        description: Seconds that the hinted handoff queues may go without shrinking after a data node's restart.
        type: int
        default: 3600
  preflight:
    author: dbfleet contributors
    short_description: Check cluster health and that the node can be upgraded
    description:
      - Changes nothing. Sets C(fleet_findings).
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages, copy the configuration, and save each data node's baseline
    description:
      - Writes only to the state directory, and undoes the drain of an interrupted run.
    options: *options
  backup:
    author: dbfleet contributors
    short_description: Check cluster health again just before the restart
    description:
      - Changes nothing.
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
    short_description: Install the new version and wait for the node to rejoin the cluster
    description:
      - Drains a data node first, and rolls back if the new version does not start. Sets C(fleet_swap).
    options: *options
  verify:
    author: dbfleet contributors
    short_description: Verify the node's version and, after the last data node, the data of all of them
    description:
      - Writes only to the state directory. Sets C(fleet_fingerprint).
      - Undoes the drain of an interrupted run on a node that already has the target version.
    options: *options
  stage_rollback:
    author: dbfleet contributors
    short_description: Predict the service under the old version
    description: Runs before a requested rollback. Changes only the state directory. Adds to C(fleet_findings).
    options: *options

  rollback:
    author: dbfleet contributors
    short_description: Restore the old version and wait for the node to rejoin the cluster
    description:
      - Verifies all data nodes after the last one.
    options: *options
