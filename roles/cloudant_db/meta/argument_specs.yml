---
argument_specs:
  detect:
    short_description: Detect the version of a database node and its cluster members
    description:
      - Changes nothing. Sets C(fleet_node) and C(cloudant_db_node).
    author: dbfleet contributors
    options: &options
      cloudant_db_flavour:
        description:
          - The product. V(couchdb) is Apache CouchDB 2 or 3 from the project's own package.
          - V(cloudant) is Cloudant Local, whose installer is given as C(fleet_package).
        type: str
        choices: [couchdb, cloudant]
        default: couchdb
      cloudant_db_package:
        description: Name of the package.
        type: str
        default: C(couchdb), or C(cloudant-dbnode)
      cloudant_db_service:
        description: Name of the service.
        type: str
        default: O(cloudant_db_flavour)
      cloudant_db_etc_dir:
        description: The configuration directory. Everything except C(default.ini) and C(default.d) is preserved.
        type: path
        default: C(/opt/couchdb/etc), or C(/opt/cloudant/etc)
      cloudant_db_weatherreport:
        description:
          - Path of weatherreport on the node.
          - If the program is missing or does not start, as in the tested builds of CouchDB, the report lists it as not checked.
        type: path
        default: C(bin/weatherreport) next to the configuration directory
      cloudant_db_traffic_is_off:
        description: Confirms that the cluster has no production traffic, which Cloudant Local requires. The load balancers' counters must agree.
        type: bool
        default: false
      cloudant_db_traffic_watch:
        description: Seconds for which the load balancers are watched for requests before an upgrade of Cloudant Local.
        type: int
        default: 5
      cloudant_db_host:
        description:
          - Name or address of the node itself, as seen from O(cloudant_db_delegate). Never a load balancer's.
          - If set, the controller connects directly, even without TLS.
        type: str
        default: C(ansible_host)
      cloudant_db_port:
        description: Port of the clustered HTTP interface.
        type: int
        default: 5984
      cloudant_db_ssl:
        description: Whether the port uses HTTPS.
        type: bool
        default: false
      cloudant_db_validate_certs:
        description: Verify the certificate.
        type: bool
        default: true
      cloudant_db_ca_path:
        description: File of CA certificates on O(cloudant_db_delegate).
        type: str
        default: Those of the Python library requests
      cloudant_db_admin_user:
        description: Name of a server administrator.
        type: str
        default: ""
      cloudant_db_admin_password:
        description: Password of that administrator.
        type: str
        default: ""
      cloudant_db_timeout:
        description: Timeout in seconds for one response. Increase it if a view is slow on its sample.
        type: int
        default: 30
      cloudant_db_delegate:
        description: The host that queries nodes and load balancers. C(localhost) is the controller.
        type: str
        default: localhost
      cloudant_db_balancers:
        description: Every HAProxy in front of the cluster. Each must show the node as out of rotation before the upgrade, and as up afterwards.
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
            description: Name of the backend that has the nodes as servers.
            type: str
            required: true
          validate_certs:
            description: Verify the certificate of an HTTPS page.
            type: bool
            default: true
          ca_path:
            description: Path of the CA certificates for the page.
            type: str
      cloudant_db_server:
        description: The node's server in the balancers, by name or address. Found by its address, or the host's name, where it is not given.
        type: str
        default: ""
      cloudant_db_maintenance_wait:
        description: Seconds to wait for peers and load balancers to see a change of maintenance mode, and for C(_security) to agree.
        type: int
        default: 60
      cloudant_db_check_views:
        description: Whether to compare CouchDB's views on sample documents. Each distinct design document adds to the time out of rotation.
        type: bool
        default: true
      cloudant_db_sync_limit:
        description: Seconds that the node may make no progress in catching up.
        type: int
        default: 3600
      cloudant_db_ready_timeout:
        description: Seconds that the server's start may make no progress.
        type: int
        default: 600
  preflight:
    author: dbfleet contributors
    short_description: Check the node, its cluster and the load balancers
    description:
      - Changes nothing. Sets C(fleet_findings).
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages
    description: Changes only the state directory, and runs the installation in check mode.
    options: *options
  stage_rollback:
    author: dbfleet contributors
    short_description: Stage a downgrade, and try the old version on a clone
    description: Writes to the state directory, and temporarily to C(/usr/lib/dbfleet). Adds to C(fleet_findings).
    options: *options
  backup:
    author: dbfleet contributors
    short_description: Back up the configuration, and record members, _security and disk formats
    description: Changes only the state directory. Fails if the cluster is unhealthy.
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
    short_description: Upgrade the node, and keep a cluster member in maintenance mode until it has caught up
    description: Rolls back if the new CouchDB does not start. After other failures a cluster member stays in maintenance mode. Sets C(fleet_swap).
    options: *options
  verify:
    author: dbfleet contributors
    short_description: Verify that the node serves the target version
    description:
      - Changes nothing.
      - Does not check C(_revs_limit). CouchDB forgets a changed limit at a restart if the database has since had a compaction but no write.
    options: *options
  rollback:
    author: dbfleet contributors
    short_description: Restore the old version, or recover a node after an interrupted run
    description: The node returns to service once it has caught up.
    options: *options
  remote:
    author: dbfleet contributors
    short_description: Return a node without SSH access to service
    description: Uses only the HTTP API, and appends the result to C(fleet_unreachable).
    options: *options
