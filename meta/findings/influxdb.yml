# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
admin-missing:
  severity: error
  meaning: A rollback restores metadata without an administrator, and the server requires a login.
  action: Disable authentication for the rollback, behind a firewall. After a join, a server without users gets `influxdb_admin_user` instead.
api-credentials:
  severity: error
  meaning: The login failed, or the user is not an administrator.
  action: Set `influxdb_admin_user` and `influxdb_admin_password`. For 2.x, set `influxdb_token` to an operator token.
api-off:
  severity: error
  meaning: The HTTP API is disabled or only on a Unix socket, so the data cannot be verified.
  action: Set `[http] enabled = true`. `bind-address = "127.0.0.1:8086"` keeps it local.
api-tls:
  severity: error
  meaning: The certificate is untrusted, expired or for another host, only one side uses HTTPS,
    or the server has not loaded a renewed file or requires a client certificate.
  action: Set `influxdb_ca_path`, `influxdb_api_host` or `influxdb_api_port`; renew the certificate; restart the service; or make client certificates optional.
api-unreachable:
  severity: error
  meaning: The HTTP API did not respond in time, or the response is not from InfluxDB.
  action: Check `influxdb_api_host`, `influxdb_api_port` and `influxdb_timeout`.
backup-kind:
  severity: error
  meaning: The running version cannot make this kind of backup. `portable` needs 1.5.
  action: Change `influxdb_backup`.
clients-delete:
  severity: [warning, blocker]
  meaning: >-
    Clients send `DELETE`, or `DROP MEASUREMENT` for a target before 2.9. 2.x reports success, but deletes only in the default retention policy.
    A blocker if a program keeps sending them.
  action: Delete in each policy as the finding says, and accept it.
clients-endpoint:
  severity: blocker
  meaning: Clients use an endpoint or a database that the other version lacks.
  action: Move them as the finding says, then shorten `fleet_clients_period` or accept it.
clients-login:
  severity: blocker
  meaning: The other version refuses the login, the organization or the bucket that clients send.
  action: Prepare the settings in the finding, and accept it.
clients-management:
  severity: warning
  meaning: Statements or API calls that manage the server were seen, and the other version lacks them.
  action: Update the scripts that send them.
clients-precision:
  severity: [warning, blocker]
  meaning: >-
    A client writes with a precision that the target reads differently. 2.x stores points with `u`, `m` or `h` in 1970, and from 1.10
    a write with an unknown precision stores nothing.
  action: Change the precision as the finding says, before the upgrade.
clients-statement:
  severity: [warning, blocker]
  meaning: >-
    A program sends `SELECT INTO`, or keeps sending another statement that 2.x lacks or answers differently. For example, 2.x needs `EXACT` in
    `SHOW SERIES CARDINALITY`, and its `SHOW TAG VALUES` reads only the default retention policy.
  action: Use the replacement that the message names, and accept the finding.
clients-tokens:
  severity: [blocker, warning]
  meaning: Clients of `/write` and `/query` may be sending an API token or the precision `us`, which 1.x refuses. A warning if they worked with 1.x.
  action: Give those that do a user and password of 1.x, or another precision.
config-admin:
  severity: warning
  meaning: The web interface on port 8083 is enabled, and 1.3 removes it.
  action: Inform its users.
config-backup-address:
  severity: warning
  meaning: From 1.3, port 8088 listens on 127.0.0.1 by default.
  action: For remote backups, set `bind-address = ":8088"` after the upgrade, behind a firewall. The port has no authentication.
config-carried:
  severity: info
  meaning: Settings were changed since the upgrade. The rollback keeps them in effect.
  action: Check that you still want them.
config-dropped:
  severity: warning
  meaning: The target no longer reads settings that you changed.
  action: Check that you do not depend on them.
config-environment:
  severity: blocker
  meaning: The service has `INFLUXDB_*` variables that the running version ignores and the target applies.
  action: Remove them and restart the service, or accept the finding.
config-findings-unchecked:
  severity: error
  meaning: The configuration could not be merged.
  action: Fix the error that the message quotes.
config-json-writes:
  severity: blocker
  meaning: "`[http] json-write-enabled` is on, and from 0.12 writes in JSON fail."
  action: Move the clients to line protocol, and turn the setting off.
config-max-row-limit:
  severity: [info, warning]
  meaning: "`max-row-limit` truncates query results. The old default is dropped (info), and any other value is kept (warning)."
  action: Set the limit that you want, or 0 for none.
config-moved:
  severity: error
  meaning: The metadata directory has moved since the upgrade, and the rollback is to 0.10 or 0.11.
  action: Move it back.
config-reverted:
  severity: blocker
  meaning: A rollback by an earlier release of the collection undid settings. It is a warning unless they concern authentication, TLS or addresses.
  action: Set them again from the copy that the finding names, or remove that copy.
config-rollback:
  severity: blocker
  meaning: The version to roll back to does not read settings or environment variables that are in effect.
  action: Remove them, and restart the service for a variable. Or accept the finding.
config-unknown:
  severity: warning
  meaning: The running version ignores some keys, so an upgrade does not carry them over, and a restart does not apply them.
  action: Correct misspellings. Set keys of the new version after the upgrade.
config-unreadable:
  severity: error
  meaning: The configuration is missing, is not TOML, or has a value of the wrong type.
  action: Correct it, or set `influxdb_config_path`.
data-damaged:
  severity: blocker
  meaning: >-
    A file is damaged or missing, and the running server has not noticed. For a [full backup](../backup.md) of any product, the server
    had lost data: the files are saved, but a restore or an upgrade uses them only if you accept the finding.
  action: Do not restart. Save the data by query, or restore the file. If you accept the finding, the report lists the shard as not compared.
data-missing:
  severity: blocker
  meaning: The data still differs from what the node held before an earlier upgrade or rollback.
  action: Restore the snapshot or the lost file, or accept the finding. See [What a run verifies](../verification.md#results).
data-unchecked:
  severity: blocker
  meaning: The server's open files are not visible, so it may serve deleted files that a restart loses. In a full backup, the data check failed.
  action: Look for deleted `.tsm` and `.wal` files in `/proc/PID/fd`. If there are none, accept the finding.
data-unserved:
  severity: warning
  meaning: >-
    The running version does not return data that its files hold, or a tag selects the wrong series. The run continues, because the change
    does not make this worse. `--check` runs no trial, so it can miss a series that a tsi1 index hides.
  action: Check the server's log. [Rebuild the index](../influxdb_indexes.md#repairing-a-node) if you need the data.
database-name:
  severity: blocker
  meaning: A database name contains a slash or backslash, or is `..`. Versions 0.10 to 1.0 do not find its data after a restart.
  action: Copy the data into another database while the server runs, then drop this one.
estimate:
  severity: info
  meaning: Rough figures for duration, downtime and disk space, from the node's data.
  action: A rehearsal measures the start on the node itself.
field-conflict:
  severity: warning
  meaning: A tsi1 shard stores a field in two types. It stops opening if its index is rebuilt.
  action: Drop the series that have the wrong type.
index-mixed:
  severity: [warning, blocker]
  meaning: >-
    A database has both inmem and tsi1 shards, or will with its next shard. From 1.7.2, InfluxDB then refuses `DELETE`.
    A blocker if the database is mixed already, and the upgrade passes that version.
  action: Convert it to the type in `index-version`.
index-rebuild:
  severity: [info, warning]
  meaning: A rollback [rebuilds indexes](../influxdb_indexes.md#rollback), which adds downtime.
  action: With millions of series, plan for a longer rollback.
index-rebuild-fails:
  severity: blocker
  meaning: The rollback must rebuild the index of a shard that stores a field in two types, and would leave that shard closed.
  action: Drop the series that have the wrong type.
index-rollback-inmem:
  severity: warning
  meaning: A rollback to 1.3 changes tsi1 shards to inmem.
  action: Check the node's memory.
index-tsi1:
  severity: blocker
  meaning: The node has tsi1 indexes of 1.3. Later versions cannot read them and do not serve those shards.
  action: Stop the service and remove each `index` directory. Continue with inmem, or rebuild with the target's `influx_inspect`.
measurement-name:
  severity: warning
  meaning: After a restart, 0.10 to 0.12 return nothing for measurements with a space or comma in the name. Later versions serve them again.
  action: None. After a rollback they stay hidden until the next upgrade.
members-unchecked:
  severity: blocker
  meaning: The server did not confirm that it is standalone (0.10, 0.11), or that the run includes all members (0.7, 0.8).
  action: Check the members, with `SHOW SERVERS` or `/cluster/servers`. Then accept the finding.
metadata-since:
  severity: blocker
  meaning: A rollback to 0.10 or 0.11 undoes the changes to databases, retention policies, users, privileges and passwords since the upgrade.
  action: Export what you need, then accept the finding.
metastore-cluster:
  severity: error
  meaning: The node belongs to a 0.10 or 0.11 cluster, which no later open source version supports, or is a data node.
  action: Move to InfluxDB Enterprise with the vendor's help, or export and import the data. For a data node, use `influxdb_enterprise`.
metastore-gone:
  severity: error
  meaning: "`raft.db` was removed while 0.10 or 0.11 still runs."
  action: Do not stop the server. Save the metadata as the finding describes.
metastore-lost:
  severity: blocker
  meaning: The server knows none of the databases on its disk, because `raft.db` or `meta.db` was removed.
  action: Restore the meta directory, or export the points as the finding describes.
metastore-raft:
  severity: error
  meaning: A newer version was installed over 0.10 or 0.11 and does not start. No data is lost while `raft.db` exists.
  action: >-
    If that installation replaced the configuration, restore it from `influxdb.conf.dpkg-old`. Then set `fleet_rollback_package` to the old
    version's package, and run the [upgrade](../influxdb.md#from-010-and-011).
metastore-trap:
  severity: warning
  meaning: As `metastore-raft`, but the old package is available. The run starts the old version first.
  action: None.
metastore-unchecked:
  severity: blocker
  meaning: "`meta.db` is missing or unreadable, so it is unknown which databases, users and shards a rollback to 0.10 or 0.11 discards."
  action: Export what was created since the upgrade, then accept the finding.
ownership-data:
  severity: blocker
  meaning: The service's user does not own all files in the data directory.
  action: Run the `chown -R` in the finding.
ownership-meta:
  severity: blocker
  meaning: The service's user does not own all files in the meta directory.
  action: Run the `chown -R` in the finding.
ownership-wal:
  severity: blocker
  meaning: The service's user does not own all files in the WAL directory.
  action: Run the `chown -R` in the finding.
package-none:
  severity: error
  meaning: Neither a package nor an [archive installation](../packages.md#tar-archives) was found.
  action: Set `influxdb_package` or `influxdb_service`.
request-limits:
  severity: warning
  meaning: The target limits the size of writes or results by default. The upgrade turns that limit off in the configuration.
  action: Make the same edit in your configuration management. To use the limit, set it after the upgrade.
rollback-baseline:
  severity: warning
  meaning: >-
    The new version could not be queried, so the rollback is compared with the fingerprint from before the upgrade.
    Without a snapshot, the node is rolled back but only partly verified.
  action: Check the data written since, and accept `verification-partial`.
series-compacted:
  severity: warning
  meaning: A tsi1 database has a compacted series file, so tag filters can select the wrong series.
  action: Rebuild [the index](../influxdb_indexes.md#repairing-a-node).
series-limits:
  severity: warning
  meaning: The target limits series or tag values by default. The upgrade turns these limits off in the configuration.
  action: Make the same edit in your configuration management. To use a limit, set it after the upgrade.
service-not-running:
  severity: error
  meaning: The service is stopped, so its data cannot be checked.
  action: Start it and check that it responds.
service-unknown:
  severity: error
  meaning: The service manager has no service of that name.
  action: Set `influxdb_service`, or install the packaged service.
shards-b1:
  severity: error
  meaning: The node has b1 or bz1 shards. Later versions start without their data, and no backup includes them.
  action: "Set `influxdb_convert_shards: true`."
shards-convert:
  severity: warning
  meaning: This run converts b1 or bz1 shards while the service is stopped.
  action: Allow for the downtime, which can be 15 minutes per GB on slow disks. The original files stay in `DATA_DIR.dbfleet-b1` for a rollback.
shards-elsewhere:
  severity: error
  meaning: The server has files open that a restart would not find, because they were moved or mounted over, or the configuration changed.
  action: Correct the configuration, mounts or links before the service stops for any reason.
shards-hidden:
  severity: error
  meaning: A version before 1.5 mistakes the series files of a newer version for shards, which hides real shards.
  action: Follow the steps in the finding.
shards-interrupted:
  severity: error
  meaning: An interrupted `influx_tsm` left `ID.tsm` directories, which may hold a shard's only copy.
  action: "Set `influxdb_convert_shards: true` to finish complete conversions and move the rest aside."
shards-room:
  severity: error
  meaning: The converted shards may not fit beside the originals.
  action: Free disk space in the data directory.
shards-unknown:
  severity: error
  meaning: The data directory has files in an unknown format where shards belong.
  action: Inspect them, and move them away if they are not shards.
snapshot-copy:
  severity: warning
  meaning: Hard links are not possible, so the snapshot is a copy.
  action: Allow time for it.
snapshot-none:
  severity: warning
  meaning: >-
    The node is compared by query. About 9,000 backfilled values are tolerated. The comparison is partial beyond that, or if the old version
    cannot return some data, such as times before 1970 on 0.10.
  action: Pause overwrites and deletes, or free disk space.
snapshot-restore:
  severity: warning
  meaning: The rollback restores the snapshot.
  action: Check which writes that leaves out.
snapshot-space:
  severity: blocker
  meaning: The snapshot can pin more disk space than is free, so writes could fail once the server expires or compacts its shards.
  action: "Free disk space or set `influxdb_verify_method: query`. If you accept the finding, run `cleanup` soon after the change."
snapshot-unusable:
  severity: error
  meaning: The snapshot is missing or damaged, there is no space to restore it, or an earlier rollback has kept the data.
  action: Fix the cause, or keep the current data.
target-superseded:
  severity: blocker
  meaning: The node uses the tsi1 index, which can crash 1.12.2 and 1.12.3 under concurrent writes and queries.
  action: Upgrade to 1.12.4.
tls-permissions:
  severity: error
  meaning: From 1.12.3, the server does not start if its private key has a mode above 0600, or its certificate one above 0644.
  action: Give the service a private copy of the key, reduce the certificate's mode, or set `https-insecure-certificate`.
trial-continuous-queries:
  severity: blocker
  meaning: The `SELECT` of a [continuous query](../rehearse.md#what-the-trial-checks) fails on the other version, or returns other rows.
  action: Drop the query, and create it in a form that works on both versions.
trial-failed:
  severity: blocker
  meaning: The version did not start or answer on [a clone of the data](../rehearse.md#the-trial-in-an-upgrade-or-rollback).
  action: Fix the cause that the message names.
trial-limit:
  severity: blocker
  meaning: >-
    The [trial](../rehearse.md#what-the-trial-checks) server reached a limit that the service will get from systemd or `ulimit`, such as that
    on open files. A conversion from `inmem` to 2.x needs at least eight more open files per shard.
  action: >-
    Raise the limit that the message names. For open files, run `systemctl edit influxdb` and set `LimitNOFILE` under `[Service]`.
    If you accept this finding, the change has no trial.
trial-logins:
  severity: blocker
  meaning: A [login that works now](../rehearse.md#what-the-trial-checks) is refused by the trial server, or has other rights there.
  action: Grant the user what its clients need. With authentication off, 1.x does not enforce grants; 2.x does.
trial-logins-unchecked:
  severity: blocker
  meaning: The logins could not be tried on the converted clone.
  action: Fix the cause that the message names, or test your clients after the conversion.
trial-loss:
  severity: blocker
  meaning: >-
    The running server serves data or metadata that a restart would lose. A client's `DROP` or `DELETE` while the data is being cloned can
    cause a false difference, which is gone when you run again.
  action: Do not restart. [Save it](../rehearse.md#if-the-trial-finds-a-difference) first.
trial-queries:
  severity: [info, warning, blocker, error]
  meaning: >-
    The result of one of [your own queries](../rehearse.md#your-own-queries). It blocks if the query fails, differs or cannot run. The first
    100,000 rows are compared in any order, and floats to ten digits. `now()` is fixed at 15 seconds before the trial.
    A client's logged query that only the running version can parse blocks too.
  action: Change the query and its clients. A statement that could write is an error.
trial-shards:
  severity: blocker
  meaning: The trial server started without some shards, twice.
  action: Fix the error that the message quotes.
trial-skipped:
  severity: [info, warning, error]
  meaning: The restart is not tried first, because of memory, disk space, the node's formats or `influxdb_trial`. With `always`, this is an error.
  action: Free memory or disk space if you want the trial.
trial-subscriptions:
  severity: blocker
  meaning: The running version delivers points through a [kind of subscription in use](../rehearse.md#what-the-trial-checks), and the other does not.
  action: Use a destination of another protocol, or choose another version. 1.12.4 cuts each point that it sends over UDP to ten bytes.
trial-surplus:
  severity: [warning, blocker]
  meaning: After a restart, the server would serve values that it does not serve now, such as deleted ones or those of a shard that it never opened.
  action: "[Repeat the delete](../rehearse.md#if-the-trial-finds-a-difference), restart the server for an unopened shard, or accept the finding."
