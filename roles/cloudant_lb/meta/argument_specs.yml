---
argument_specs:
  detect:
    short_description: Detect the HAProxy version and any unfinished change
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_recovery) and C(cloudant_lb_node).
    author: dbfleet contributors
    options: &options
      cloudant_db_flavour:
        description:
          - What the balancer belongs to. With V(couchdb) it is HAProxy from a package.
          - With V(cloudant) it is a load balancer node of Cloudant Local, whose installer is given as C(fleet_package).
        type: str
        choices: [couchdb, cloudant]
        default: couchdb
      cloudant_lb_package:
        description: Name of the package.
        type: str
        default: C(haproxy), or C(cloudant-lbnode)
      cloudant_lb_service:
        description: Name of the service that runs HAProxy.
        type: str
        default: haproxy
      cloudant_lb_program:
        description: Path of the HAProxy binary.
        type: path
        default: /usr/sbin/haproxy
      cloudant_lb_config:
        description: The main configuration file, which is preserved. Further files are taken from the service's arguments.
        type: path
        default: /etc/haproxy/haproxy.cfg
      cloudant_lb_keepalived_service:
        description: Name of the service that runs keepalived. It is stopped while the balancer is changed.
        type: str
        default: keepalived
      cloudant_lb_url:
        description: Required. A URL on this balancer that a backend serves with 2xx, without credentials.
        type: str
        default: ""
      cloudant_lb_virtual_url:
        description:
          - The same URL at the virtual address. Required if the cluster has another balancer. It is polled ten times a second during the change.
        type: str
        default: ""
      cloudant_lb_stats_url:
        description: Required. This balancer's statistics page. For balancers outside C(--limit), set it in the inventory or as an extra variable.
        type: str
        default: ""
      cloudant_lb_stats_user:
        description: The user of the page, where it has one.
        type: str
        default: ""
      cloudant_lb_stats_password:
        description: Password of that user.
        type: str
        default: ""
      cloudant_lb_stats_backend:
        description: Check only this backend. Defaults to all.
        type: str
        default: ""
      cloudant_lb_ca_path:
        description: File of CA certificates, on the controller and on the node. Defaults to the system's.
        type: str
        default: ""
      cloudant_lb_ready_timeout:
        description: Seconds to wait for HAProxy to start and for its servers to be up.
        type: int
        default: 60
      cloudant_lb_failover_timeout:
        description: Seconds to wait for failover, and for failback.
        type: int
        default: 30
      cloudant_lb_boot_delay:
        description:
          - Seconds that keepalived waits for the verification, if the hook while_stopped reboots the balancer or otherwise starts keepalived.
          - After that it starts by itself, so that the balancer serves even if the controller does not come back. This needs systemd.
        type: int
        default: 900
  preflight:
    author: dbfleet contributors
    short_description: Run every check on what was detected
    description: Changes nothing. Also checks the cluster's other balancers. Sets C(fleet_findings).
    options: *options
  stage:
    author: dbfleet contributors
    short_description: Stage both packages
    description:
      - Changes only the state directory. Validates the configuration with the new binary.
      - If a script starts HAProxy, the validation uses the environment variables of the last start.
    options: *options
  backup:
    author: dbfleet contributors
    short_description: Copy configuration, unit and environment files
    description: Changes only the state directory. Sets C(fleet_backup).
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
    short_description: Fail over, upgrade HAProxy and fail back
    description:
      - A package change survives a lost connection. Sets C(fleet_swap).
    options: *options
  verify:
    author: dbfleet contributors
    short_description: Verify the running version and the backend servers
    description: Also returns a healthy balancer to service after an interrupted run.
    options: *options
  stage_rollback:
    author: dbfleet contributors
    short_description: Validate the current configuration with the old binary
    description: Runs before a requested rollback of HAProxy. Changes only the state directory.
    options: *options

  rollback:
    author: dbfleet contributors
    short_description: Restore and verify the old version
    description: A peer serves meanwhile. If verification fails, the balancer stays out of service.
    options: *options
