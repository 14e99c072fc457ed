# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
api-tls:
  severity: error
  meaning: With the target version, the node's API requires a client certificate, which the collection cannot present.
  action: Set `https-client-auth-type` to `VerifyClientCertIfGiven` for the run.
backup-refused:
  severity: error
  meaning: "`influxdb_enterprise_backup` is `full`, and the backup cannot be taken."
  action: Follow the message, or use `metadata`.
balancer-last-server:
  severity: blocker
  meaning: No other server of the backend is up.
  action: Bring one up, or accept client errors during the restart.
balancer-read-only:
  severity: error
  meaning: The statistics page allows no changes.
  action: Add `stats admin` to the HAProxy configuration.
balancer-server:
  severity: error
  meaning: The backend does not exist, or no single server in it matches the node.
  action: Correct `backend` or set `influxdb_enterprise_server`.
balancer-unreachable:
  severity: error
  meaning: A load balancer's statistics page cannot be read.
  action: Correct `influxdb_enterprise_balancers`.
baseline-unchecked:
  severity: blocker
  meaning: An interrupted change has lost its baseline of the data, so a loss would go unnoticed.
  action: Restore the file, or accept that verification starts from the current data.
clients-write:
  severity: blocker
  meaning: Enterprise 1.2 cannot read the hinted handoff queues of 1.3.
  action: Stop all writers, then accept the finding.
cluster-unchecked:
  severity: error
  meaning: The meta leader cannot be queried.
  action: Check the quorum, addresses and credentials.
combined-host:
  severity: error
  meaning: A meta node and a data node on one host share an inventory entry, a state directory, or a deb or rpm package.
  action: >-
    Write the two inventory entries that the finding shows, each with its own `fleet_instance` and `fleet_state_dir`.
    Install each node from its own package, or both from an archive.
deletes-interrupted:
  severity: warning
  meaning: While the data nodes of InfluxDB Cluster run different versions, a `DELETE` or `DROP` can fail after it has changed some replicas.
  action: Pause the jobs that delete. After the run, repeat each statement that failed.
handoff-disabled:
  severity: blocker
  meaning: Hinted handoff is disabled, so the replicas would differ after the restarts.
  action: Enable it, or stop all writers and accept the finding.
handoff-unchecked:
  severity: error
  meaning: The hinted handoff queues cannot be read.
  action: Check the data nodes and the credentials.
handoff-waiting:
  severity: error
  meaning: Hinted handoff queues are not empty.
  action: Wait until they drain.
index-unchecked:
  severity: blocker
  meaning: The data directory could not be inspected.
  action: Check the directory.
key-readable:
  severity: error
  meaning: 1.12 and later do not start with a private key above mode 0600, or a certificate above 0644.
  action: Give the service a private copy of the key, reduce the certificate's mode, or set `https-insecure-certificate`.
license-expired:
  severity: blocker
  meaning: The license has expired. A running node has a grace period of 14 days, but a restarted one only 4 hours.
  action: Renew the license.
member-detached:
  severity: error
  meaning: A data node responds, but does not know the cluster's databases. It started without `client.json`.
  action: Copy that file from the meta directory of another data node, and restart the node.
member-missing:
  severity: error
  meaning: Members are missing from this `fleet_cluster` in the inventory, or from a rollback that needs all nodes.
  action: Add them.
member-order:
  severity: error
  meaning: Because of members outside the run, a data node would be newer than a meta node.
  action: Upgrade meta nodes first. Roll back data nodes first.
member-silent:
  severity: error
  meaning: A member reports no version. It is down or has just started.
  action: >-
    Start it, or wait. If a data node runs and stays silent, check its `client.json`.
    If a data node is lost, [replace it](../influxdb_members.md#replacing-a-failed-data-node).
member-unchecked:
  severity: error
  meaning: A data node responds, but has not shown that it is a member since its restart.
  action: Wait a minute, then see its log.
member-unknown:
  severity: error
  meaning: No cluster member matches the host.
  action: Use the member's name or address in the inventory.
membership-lost:
  severity: error
  meaning: A data node's `client.json` or a meta node's `raft.db` is missing or damaged. The node works only until it restarts.
  action: Restore the file as the finding describes.
membership-unchecked:
  severity: blocker
  meaning: A data node's `client.json` cannot be read, or names none of the meta nodes.
  action: Copy it from another data node, or accept the finding if it has other names for the same meta nodes.
meta-disagrees:
  severity: error
  meaning: A meta node reports another leader or other Raft peers.
  action: Wait, and restart it if that persists.
meta-majority:
  severity: warning
  meaning: With fewer than three meta nodes, there is no majority while one restarts.
  action: Expect errors for writes that need a new shard, or add meta nodes.
meta-secret:
  severity: error
  meaning: From Enterprise 1.6.4, a meta node with authentication needs a shared secret to start.
  action: Set `internal-shared-secret`.
meta-unreached:
  severity: error
  meaning: A meta node does not respond.
  action: Start it. Restarting another could lose the quorum.
metadata-since:
  severity: blocker
  meaning: A rollback to Enterprise 1.1 restores the metadata from before the upgrade.
  action: Export the newer data, then accept the finding.
node-unlisted:
  severity: [blocker, warning]
  meaning: The inventory lists only one of a host's two nodes, so the other would keep its version. A warning with `-e fleet_instance`.
  action: Write the two inventory entries that the finding shows, or run again for the other node.
peers-differ:
  severity: error
  meaning: Raft and the metadata list different meta nodes.
  action: Remove the lost meta node, or add it again.
queries-interrupted:
  severity: warning
  meaning: Some shards are not on every data node. Queries that need them can fail or be incomplete while the data nodes run different versions.
  action: Change all data nodes in one run, and pause the alerts and jobs that depend on these queries.
service-not-running:
  severity: error
  meaning: The service is stopped.
  action: Start it.
service-unknown:
  severity: error
  meaning: The service does not exist.
  action: Set `influxdb_enterprise_service`.
shard-copies-missing:
  severity: blocker
  meaning: Shards are under-replicated.
  action: Run the playbook `influxdb_rebalance`, or accept the finding.
shard-copy-lost:
  severity: blocker
  meaning: A data node lacks shards that it owns, and returns incomplete results.
  action: Run the playbook `influxdb_rebalance`.
shard-copy-single:
  severity: blocker
  meaning: Shards with one readable replica are unavailable while their node restarts.
  action: Copy them, or accept the finding.
shard-unowned:
  severity: warning
  meaning: Shards belong to no data node.
  action: Import their data again.
shards-unchecked:
  severity: blocker
  meaning: The meta leader reports no replica of the shards on a data node's disk, or the directories of a server to migrate cannot be inspected.
  action: Let the meta nodes reach the cluster port of each data node, or fix what the message names.
verification-deferred:
  severity: warning
  meaning: Data nodes outside the run have another version, so the data cannot be verified yet.
  action: Finish with a run on the whole cluster.
