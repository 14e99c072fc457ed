# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
anti-entropy-enabled:
  severity: error
  meaning: A data node runs anti-entropy, which must be off during a restore.
  action: Disable it and restart the node. Enable it again after the first run.
anti-entropy-unchecked:
  severity: blocker
  meaning: A data node does not show whether it runs anti-entropy.
  action: Check that it is off, and accept the finding.
auth-differs:
  severity: blocker
  meaning: "Join: `[http] auth-enabled` differs from the cluster's. Without it, the new node would serve all of the cluster's data to anyone."
  action: Set it in `influxdb_to_enterprise_config`.
clients-writing:
  severity: blocker
  meaning: "Join: clients still write to the server."
  action: Stop them, or accept that their writes fail during the downtime.
cluster-empty:
  severity: error
  meaning: "The cluster has no data node."
  action: Add one.
cluster-mixed:
  severity: error
  meaning: "The cluster members run different versions."
  action: Finish the cluster's upgrade.
cluster-stricter:
  severity: warning
  meaning: "The cluster requires credentials or TLS where the server does not."
  action: "Adapt the clients before they switch."
data-set-aside:
  severity: warning
  meaning: "The server has `.tsm.bad` files, which it could not open. Their values are not migrated, and `cleanup` keeps the files."
  action: Check whether they open after all.
database-dropped:
  severity: [blocker, warning]
  meaning: "An earlier run copied a database that is now dropped or not selected. A warning until the finish."
  action: Drop it in the cluster, or accept to keep its outdated copy.
database-exists:
  severity: blocker
  meaning: "The cluster has a database of the same name that this migration did not create, or that it has already finished."
  action: Drop it there, or accept that the data is merged.
databases-left:
  severity: blocker
  meaning: "Databases that are not selected would no longer be served after a join, or after the finish of a copy."
  action: Add them to `influxdb_to_enterprise_databases`.
databases-none:
  severity: error
  meaning: "No database is selected."
  action: Correct `influxdb_to_enterprise_databases`.
files-unavailable:
  severity: warning
  meaning: "The server cannot use the cluster port of every data node, so cold shards go by value."
  action: Open that port to the server, with TLS if the API has it.
join-config:
  severity: error
  meaning: "The data node's license, host name, bind address or HTTPS setting is unusable, or it lacks a member's TLS or authentication settings."
  action: Set the variable that the message names.
join-directories:
  severity: error
  meaning: "A directory cannot be renamed: it is a mount point or contains another one, or `PATH.dbfleet-oss` exists."
  action: Move the data into a subdirectory, or use the method `copy`.
join-disk-space:
  severity: blocker
  meaning: "The server or a data node has too little free disk space for the import: 1.5 times the data's size, plus space for the WAL."
  action: Free disk space.
join-disk-unchecked:
  severity: blocker
  meaning: The free disk space of a data node could not be read.
  action: Set its `influxdb_rebalance_data_dir`.
join-package:
  severity: error
  meaning: "The data node or the OSS server is not available as a file that this host can install, or the OSS package cannot be removed."
  action: Set `fleet_package` or `fleet_rollback_package`, or remove the packages that depend on the OSS package.
join-unfinished:
  severity: error
  meaning: "A rollback of the join was interrupted."
  action: Run the playbook `recover`.
last-copy:
  severity: error
  meaning: "Rollback of a join: the node has the only readable replica of some shards."
  action: Copy them to another node with `influxdb_cluster_shard`.
late-writes:
  severity: blocker
  meaning: "The server was started again after a copy had finished, and clients have written to it."
  action: Accept this finding and `database-exists` to migrate again. Or switch the clients and stop the server, which discards those writes.
metadata-differs:
  severity: [blocker, warning]
  meaning: >-
    The cluster's metadata will differ from the server's. At the finish and in a join, this is a blocker for a default retention policy,
    a continuous query, a privilege, or a `FUTURE LIMIT` or `PAST LIMIT`, which need 1.12.
  action: Make both sides agree, or accept the difference.
name-mismatch:
  severity: blocker
  meaning: "Join: a cluster node resolves the server's name to an address that the server does not have."
  action: Correct DNS or `/etc/hosts`. Accept it if the address is translated (NAT).
name-unresolved:
  severity: error
  meaning: "Join: the server and a cluster node cannot resolve each other's names."
  action: Correct DNS or `/etc/hosts`, or set `influxdb_to_enterprise_hostname`.
password-missing:
  severity: blocker
  meaning: "Users cannot be created, because the cluster does not accept their password hashes."
  action: Set `influxdb_to_enterprise_passwords`, or accept that they are left out.
peer-unchecked:
  severity: blocker
  meaning: "Join: Ansible cannot reach a cluster node to check name resolution, disk space or its configuration."
  action: Make it reachable, or check these yourself.
port-blocked:
  severity: blocker
  meaning: The joining host cannot connect to a member, or a member's connections do not reach its cluster port.
  action: Open the cluster port and the meta nodes' API between all members.
port-unchecked:
  severity: blocker
  meaning: A member could not test its connection to the joining host.
  action: Install `bash` and `timeout` there, or test the cluster port yourself and accept the finding.
restore-unavailable:
  severity: error
  meaning: "`influxdb_to_enterprise_influxd_ctl` is set, but the method, a version, the binary or the meta nodes do not allow a restore."
  action: Correct what the message names, or unset the variable.
restore-untested:
  severity: warning
  meaning: "Databases will be restored with `influxd-ctl`, which is not tested on InfluxDB Enterprise."
  action: Try it on a test cluster first.
settings-left:
  severity: warning
  meaning: "Rollback of a join: settings made since then belong to the cluster, and are not carried back."
  action: "Check that the server does not need them."
single-replica:
  severity: blocker
  meaning: "Join: with a replication factor of 1, a rollback is refused until the node's shards are copied."
  action: Raise `influxdb_to_enterprise_replication`.
source-unusable:
  severity: error
  meaning: The server's shards cannot be transferred, such as b1 or bz1 shards, or an option of the transfer is invalid.
  action: Fix what the message names.
subscriptions:
  severity: [blocker, warning]
  meaning: The cluster lacks subscriptions of the server, which are not copied. A warning until the finish.
  action: Create them in the cluster just before the finish. For a join, accept the finding and create them afterwards.
user-exists:
  severity: [blocker, warning]
  meaning: A user of the server has a namesake in the cluster, who keeps its password and gains the grants. A warning if the cluster requires no login.
  action: Rename one of them, or set the same password on both sides and give it in `influxdb_to_enterprise_passwords`.
users-since-join:
  severity: [blocker, warning]
  meaning: "Rollback of a join: users that exist only in the cluster cannot log in to the server. A warning if all of them are administrators."
  action: Accept the finding, and create them on the server afterwards.
users-unchecked:
  severity: blocker
  meaning: No data node lists its users, so the rollback of a join may give back rights that were revoked.
  action: Start a data node, or accept the finding and review the server's users afterwards.
values-different:
  severity: blocker
  meaning: "The comparison found other values in the cluster. A correction on the server can cause this too, for example after a restore."
  action: Accept them, or set `influxdb_to_enterprise_conflicts=overwrite`.
values-extra:
  severity: blocker
  meaning: "The comparison found old values that only the cluster has."
  action: Delete them there, or accept them.
values-unsent:
  severity: blocker
  meaning: >-
    Some values cannot be transferred. Examples are a tag with a line break, an infinite float, a field that has another type in the cluster,
    and a second value for one timestamp in overlapping shards. If their shard was sent as files earlier, they have arrived, and also count as extra.
  action: Review the file that the message names, then accept it.
writes-since-join:
  severity: blocker
  meaning: "Rollback of a join: the server returns without the points written since, or they could not be counted. The cluster keeps them."
  action: Export what the server needs, then accept the finding.
