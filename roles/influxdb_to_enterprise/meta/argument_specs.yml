---
argument_specs:
  detect:
    short_description: Look at a server and at the cluster that is to take its data
    description:
      - Changes nothing. Sets C(fleet_node), C(fleet_kept), C(fleet_phases) and C(influxdb_to_enterprise_move).
      - The server is asked with the variables of P(dbfleet.upgrade.influxdb#role), the cluster with those that its nodes have for
        P(dbfleet.upgrade.influxdb_enterprise#role).
    author: dbfleet contributors
    options: &options
      influxdb_to_enterprise_cluster:
        description: The C(fleet_cluster) of the nodes that take the data, where the group C(influxdb_enterprise) has several clusters.
        type: str
        default: ""
      influxdb_to_enterprise_databases:
        description: Names or patterns of the databases that move. None are all.
        type: list
        elements: str
        default: []
      influxdb_to_enterprise_replication:
        description: How many copies the cluster keeps of each point. V(0) is one on each data node, and three at most.
        type: int
        default: 0
      influxdb_to_enterprise_passwords:
        description: Passwords by name, for users that the cluster lacks. Not needed for InfluxDB Cluster, which accepts their hashes.
        type: dict
        default: {}
        no_log: true
      influxdb_to_enterprise_conflicts:
        description: Whether the cluster keeps a value that a client may have changed there, or the server's value overwrites it.
        type: str
        choices: [keep, overwrite]
        default: keep
      influxdb_to_enterprise_ssl:
        description: Whether the meta nodes speak HTTPS. What data nodes speak, they tell.
        type: bool
        default: false
      influxdb_to_enterprise_ca_path:
        description: PEM file on the server's host with the authorities to trust where it sends the data over HTTPS.
        type: str
        default: Those that the host trusts
      influxdb_to_enterprise_patience:
        description: Seconds for which data is sent again while no data node takes it, as they are down or overloaded. After that the run fails.
        type: int
        default: 600
      influxdb_to_enterprise_watch:
        description: Seconds for which each side is watched for clients that write.
        type: int
        default: 10
      influxdb_to_enterprise_wait:
        description: Seconds to wait for clients that do not write to both sides yet. After that the run ends well, and the next one goes on.
        type: int
        default: 0
      influxdb_to_enterprise_finish:
        description: Stop and disable the server, once nobody writes to it and the cluster has everything.
        type: bool
        default: false
  preflight:
    short_description: Say what speaks against the move
    description:
      - Changes nothing. Sets C(fleet_findings).
    author: dbfleet contributors
    options: *options
  stage:
    short_description: Make databases, retention policies and users in the cluster, and see whether the data can be copied
    description:
      - Notes on the server which of these databases are its own. Sets C(fleet_staged_detail).
    author: dbfleet contributors
    options: *options
  copy:
    short_description: Copy the data, and see whether all clients write to both sides
    description:
      - Where one does not, it is named in C(fleet_waiting). Otherwise copies what was written until they did, and makes the continuous queries.
    author: dbfleet contributors
    options: *options
  compare:
    short_description: Compare every value in the server's files with each data node
    description:
      - Sets C(fleet_fingerprint), and fails on differences that are not accepted. Copies writes that arrived after the last copy.
    author: dbfleet contributors
    options: *options
  finish:
    short_description: Stop and disable the server, if that is asked for and nobody writes to it
    description:
      - Sets C(fleet_waiting) where it is not asked for. The data of the server stays where it is.
      - After the stop it copies and compares once more, and starts the server again if that fails.
    author: dbfleet contributors
    options: *options
  verify:
    short_description: See whether the cluster answers, for a server whose data has moved
    description:
      - Changes nothing.
    author: dbfleet contributors
    options: *options
