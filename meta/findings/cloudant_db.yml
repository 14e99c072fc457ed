# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
administrator-none:
  severity: error
  meaning: CouchDB 3 does not start without an administrator.
  action: Add one on each node.
administrator-stray:
  severity: blocker
  meaning: A setting fell into `[admins]` when marked lines of an earlier release of this collection were removed. Its value is a working password.
  action: Delete the administrator, set the setting again, and search the log for its requests.
api-credentials:
  severity: error
  meaning: The credentials are not a server administrator's.
  action: Set `cloudant_db_admin_user` and `cloudant_db_admin_password`.
api-locked:
  severity: error
  meaning: CouchDB has locked the administrator out for the run's address, because a client there sent wrong passwords.
  action: Correct that client, and wait five minutes or restart CouchDB. Or use an administrator that no other client uses.
api-removed:
  severity: info
  meaning: CouchDB 3 removes port 5986, local replication endpoints and two size fields.
  action: Update the clients that use them.
api-tls:
  severity: error
  meaning: The TLS certificate cannot be verified.
  action: Set `cloudant_db_ca_path`, or renew the certificate.
api-unreachable:
  severity: error
  meaning: The node's API does not respond.
  action: Check `cloudant_db_host` and `cloudant_db_port`.
balancer-check:
  severity: [error, blocker]
  meaning: HAProxy does not check `/_up`.
  action: Set `option httpchk GET /_up` and `http-check disable-on-404`.
balancer-none:
  severity: warning
  meaning: No load balancer is configured, so draining is not verified. Its clients can see errors during the restart.
  action: Set `cloudant_db_balancers`.
balancer-server:
  severity: error
  meaning: No unique HAProxy server matches the node.
  action: Set `cloudant_db_server`.
balancer-server-down:
  severity: error
  meaning: HAProxy does not show the node as up.
  action: Fix its health check, or enable the server.
balancer-unreachable:
  severity: error
  meaning: A statistics page cannot be read.
  action: Correct `cloudant_db_balancers`.
clients-unauthorized:
  severity: blocker
  meaning: Clients that are not administrators use an endpoint that the other version reserves for administrators.
  action: Change their login or the setting that the finding names.
clients-unsupported:
  severity: blocker
  meaning: Clients use an endpoint or port that the other version does not have.
  action: Move them to the replacement, then accept the finding.
cluster-unchecked:
  severity: error
  meaning: The cluster cannot be queried.
  action: Fix the error in the message.
configuration-elsewhere:
  severity: error
  meaning: The server's uuid differs from that in the ini files.
  action: Correct `cloudant_db_etc_dir`.
configuration-locked:
  severity: error
  meaning: The last ini file is not writable by root.
  action: Check for a read-only mount or an immutable file.
configuration-repeated:
  severity: blocker
  meaning: An ini file has different values for one key. CouchDB uses the first before 3.3, and the last from then on.
  action: Keep one line for each key.
connections-unchecked:
  severity: blocker
  meaning: The restored server does not let the run read `/_membership`, so a member that stays disconnected would go unnoticed.
  action: Give the inventory the login of the backup's time. Or accept the finding, and check the members yourself after the restore.
cookie-monster:
  severity: error
  meaning: CouchDB 3.2 and later do not start with the old default cookie.
  action: Change it on all nodes, and restart them together.
copies-unread:
  severity: error
  meaning: The node's shards cannot be read locally.
  action: Check the bind addresses and ports in its configuration.
data-format:
  severity: error
  meaning: The old version may be unable to read the data, so rollback is refused.
  action: Replicate into a new cluster of the old version.
data-format-unchecked:
  severity: blocker
  meaning: The node does not report the disk format of its shards, and the running version converts them.
  action: Return to a full backup with the `restore` playbook, or accept if the node holds no data.
data-missing:
  severity: blocker
  meaning: An unreplicated shard lost data during the change.
  action: Check `database_dir`, or accept after a run has reported it.
database-unreadable:
  severity: error
  meaning: A database's shards or `_security` cannot be read.
  action: Check the server's log.
default-changed:
  severity: [warning, blocker]
  meaning: "`default.ini` or `default.d` was edited, and will be replaced. It blocks unless the settings are known to stay the same."
  action: Move your settings to `local.d`.
defaults-differ:
  severity: [warning, info]
  meaning: The new version changes defaults. In CouchDB, those that are not known to refuse requests are release notes.
  action: Adapt the applications, or set the listed values in `local.ini`.
downgrade-settings:
  severity: error
  meaning: Until its downgrade, CouchDB could write checksums or password hashes that the old version cannot read.
  action: Turn both off, as [Downgrading CouchDB](../rollback.md#downgrading-couchdb) shows.
downgrade-unreadable:
  severity: error
  meaning: The old version cannot read some databases, normally because of their xxHash checksums.
  action: Compact them, as [Downgrading CouchDB](../rollback.md#downgrading-couchdb) shows.
features-lost:
  severity: blocker
  meaning: A feature or search index that works now is missing after the change, or in the new cluster.
  action: Run Clouseau or Nouveau in a matching version, or accept the loss.
format-former:
  severity: info
  meaning: The new version is configured to keep the old checksum and password hash formats.
  action: Once you need no rollback, run `cleanup` on all members.
format-marked:
  severity: warning
  meaning: An ini file has a block that an earlier release of this collection marked. Removing it as a whole can delete or move other settings.
  action: Leave it to the next upgrade or rollback, or delete only its two keys.
format-one-way:
  severity: warning
  meaning: The new version converts database files, after which rollback is refused.
  action: To return to the old version, restore the full backup. To avoid the conversion, migrate to a new cluster.
format-overridden:
  severity: blocker
  meaning: Your own setting, or `-couch_ini` without `default.d`, makes the new version write checksums or password hashes that 3.3 cannot read.
  action: Remove it until no node needs a rollback.
in-maintenance:
  severity: error
  meaning: A member is in maintenance mode, and this run does not resume it.
  action: Return it to service once it has caught up.
javascript-engine:
  severity: [warning, info]
  meaning: The JavaScript engine changes, or cannot be determined. It is a release note unless design documents have code that the run does not test in time.
  action: Test the named design documents on the new version.
javascript-unsupported:
  severity: blocker
  meaning: Design documents have the loop `for each`, which the new JavaScript engine rejects.
  action: Rewrite those loops, or accept if nothing uses the functions.
logins-failing:
  severity: warning
  meaning: The log shows repeated wrong passwords for a user, and the target version has an authentication lockout.
  action: Correct the client that sends them.
logins-locked:
  severity: blocker
  meaning: Wrong passwords keep arriving, and the target version would lock out a working client or the run itself.
  action: Correct the client that sends them, or turn the lockout off.
maintenance-unsure:
  severity: error
  meaning: Maintenance mode could not be verified on this node.
  action: Fix the error in the message.
member-count-differs:
  severity: error
  meaning: The cluster and the inventory have different numbers of members.
  action: Give every member the same `fleet_cluster`.
member-down:
  severity: error
  meaning: No node is connected to a member.
  action: Start the member, or remove it from the cluster.
member-not-ready:
  severity: error
  meaning: A member is still seeding.
  action: Wait until it is ready.
member-unknown:
  severity: error
  meaning: A connected node is not a member.
  action: Stop it, or add it to the cluster.
member-unreached:
  severity: error
  meaning: A member's API does not respond.
  action: Start the member, or correct its address.
members-changed:
  severity: error
  meaning: The members changed during the upgrade.
  action: Check `-name` in `vm.args`.
members-unchecked:
  severity: blocker
  meaning: A restore cannot read `/_membership`, usually for lack of a login. A member outside the inventory would mix its newer data with the backup's.
  action: Correct the inventory's credentials. Or check the members yourself, and accept the finding.
membership-differs:
  severity: error
  meaning: The nodes report different members, or the new Erlang could not connect to the old.
  action: Compare cookies and names in `vm.args`, or upgrade in two steps.
name-repeated:
  severity: error
  meaning: Two addresses lead to the same node.
  action: Set `cloudant_db_host` to each node's own address.
name-unknown:
  severity: error
  meaning: A node's Erlang name cannot be detected.
  action: Set `cloudant_db_host` to the host in its Erlang name.
node-alone:
  severity: info
  meaning: A single node has downtime.
  action: Schedule a maintenance window.
package-script-fails:
  severity: error
  meaning: A script of the new or the old Debian package fails on a configuration file, for example on two `bind_address` lines.
  action: Edit the file as the finding says.
package-system:
  severity: blocker
  meaning: The Cloudant Local installer is for another operating system.
  action: Use the matching installer, or accept.
package-unproved:
  severity: blocker
  meaning: The Cloudant Local installer has no checksum. A damaged one fails only after the old version is uninstalled.
  action: Set `sha256` in `fleet_package`.
peruser-stalls:
  severity: blocker
  meaning: A deleted user's database is gone, so couch_peruser crashes after any restart, and new users get no database.
  action: Create the named databases again, and leave them empty.
product-differs:
  severity: error
  meaning: The node runs the other product.
  action: Correct `cloudant_db_flavour`.
search-used:
  severity: warning
  meaning: Design documents use Clouseau or Nouveau. The run replaces and restarts only the Nouveau in Apache's rpm.
  action: Check that the service works with both versions of CouchDB.
security-changed:
  severity: blocker
  meaning: Replicas disagree on `_security`, or an unreplicated shard lost it.
  action: Set the right object, or accept after a run has reported it.
service-not-running:
  severity: error
  meaning: The service is stopped.
  action: Start it.
service-unknown:
  severity: error
  meaning: The service does not exist.
  action: Set `cloudant_db_service`.
settings-lost:
  severity: [blocker, warning]
  meaning: A backup has settings that an earlier release of this collection removed with its marked lines. It blocks an upgrade.
  action: Set them again.
settings-misplaced:
  severity: [blocker, warning]
  meaning: Settings fell into another section when marked lines of an earlier release of this collection were removed. It blocks an upgrade.
  action: Move them back.
settings-unsupported:
  severity: blocker
  meaning: The old version does not have a setting that was made since the upgrade.
  action: Remove it, or accept that it has no effect.
shard-copies-missing:
  severity: error
  meaning: Some shard replicas are unavailable.
  action: Return their nodes to service.
shard-copies-uneven:
  severity: error
  meaning: Some ranges of a database have fewer replicas than others.
  action: Add the missing replicas.
shard-copy-single:
  severity: blocker
  meaning: A database has one replica, and is unavailable while its node is down.
  action: Add replicas, or accept.
sync-unproved:
  severity: blocker
  meaning: "`recover` cannot verify that an unreachable node has caught up."
  action: Accept if you know that it has.
traffic:
  severity: error
  meaning: A load balancer counted client requests to Cloudant Local.
  action: Stop the traffic.
traffic-not-off:
  severity: error
  meaning: Cloudant Local cannot be upgraded with production traffic.
  action: Stop the traffic, and set `cloudant_db_traffic_is_off`.
traffic-unseen:
  severity: error
  meaning: A load balancer's request counters cannot be read.
  action: Correct `cloudant_db_balancers`.
views-changed:
  severity: blocker
  meaning: A view fails or gives different results on the new version.
  action: Fix the design document and run again, or accept. If you roll back with `recover`, rebuild the index, which the new version may have updated.
views-unbuilt:
  severity: blocker
  meaning: A rebuilt member serves, but could not build some views, so queries with `update=false` can miss rows.
  action: Fix the cause in the member's log, and repeat the rebuild.
weatherreport:
  severity: [blocker, warning]
  meaning: weatherreport printed an error or a warning.
  action: Fix the problem, or accept.
