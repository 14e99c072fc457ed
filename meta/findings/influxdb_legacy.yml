# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
api-credentials:
  severity: error
  meaning: The server rejects the credentials, or the user is not a cluster administrator.
  action: Set `influxdb_legacy_admin_user` and `influxdb_legacy_admin_password`.
api-off:
  severity: error
  meaning: "`[api]` sets neither `port` nor `ssl-port` with `ssl-cert`."
  action: Set `port` and restart InfluxDB.
api-tls:
  severity: error
  meaning: The server's certificate cannot be verified.
  action: Set `influxdb_legacy_ca_path`, and `influxdb_legacy_host` to a name in the certificate.
api-unreachable:
  severity: error
  meaning: The server does not respond on its own node.
  action: Check the server, `influxdb_legacy_host` and `influxdb_legacy_timeout`.
cluster-members:
  severity: error
  meaning: The run has more or fewer hosts than the cluster, or lacks members that took part in the change.
  action: Include every member in `--limit` and `fleet_hosts`, and give exactly these hosts the same `fleet_cluster`.
config-temporary:
  severity: error
  meaning: The temporary configuration of an interrupted upgrade was edited.
  action: Copy the staged file over it, and repeat the edit after the run.
config-unusable:
  severity: error
  meaning: The configuration is missing, is not TOML, or has a value of the wrong type.
  action: Fix it, or set `influxdb_legacy_config_path`.
data-moved:
  severity: error
  meaning: The configuration names other data directories than at the upgrade.
  action: Move the data back before the rollback.
disk-data:
  severity: error
  meaning: The migrated shards, or those that a rollback copies back, do not fit beside the current ones. A backup on the same disk counts too.
  action: Free disk space.
forks-few:
  severity: error
  meaning: The cluster has more nodes than Ansible has forks.
  action: Raise `--forks`.
future-points:
  severity: blocker
  meaning: There are points with future times, which 0.8 does not migrate.
  action: Export them, accept the finding, and write them again after the upgrade.
layout:
  severity: error
  meaning: "`[storage] dir` and `[raft] dir` are not `db` and `raft` under one parent, or a data path is relative."
  action: Move the data and configure absolute paths.
limits-unchecked:
  severity: blocker
  meaning: The server's limit of open files cannot be read, so 0.8 may be unable to open its shards.
  action: Make sure that the service may open four files for each shard, then accept the finding.
log-file:
  severity: error
  meaning: The log, which the verification needs, is not a file with an absolute path.
  action: Set `file` in `[logging]` and restart InfluxDB.
log-level:
  severity: error
  meaning: The log level is neither `info` nor `debug`.
  action: Set `level` in `[logging]` and restart InfluxDB.
markers-left:
  severity: error
  meaning: An earlier attempt marked 0.7 shards as migrated, so 0.8 would skip them.
  action: Remove the `MIGRATED` files.
metadata-since:
  severity: blocker
  meaning: A rollback removes the databases, users and continuous queries that were created since the upgrade.
  action: Accept the finding, and create them again afterwards.
migration-unchecked:
  severity: blocker
  meaning: The series of 0.7 could not be inspected, so the migration may fail after the switch.
  action: Follow the message.
migration-unproved:
  severity: blocker
  meaning: The 0.7 shards are marked as migrated, but there is no verification record.
  action: Compare the data with that of 0.7, then accept.
mount-point:
  severity: error
  meaning: "`raft`, `wal`, `shard_db` or `shard_db_v2` is a mount point, which a rollback cannot rename."
  action: Mount it one directory higher.
new-shards-left:
  severity: error
  meaning: An earlier attempt left 0.8 shards.
  action: Move `shard_db_v2` away.
not-migrated:
  severity: error
  meaning: There are unmigrated 0.7 shards, and 0.8.4 and later cannot migrate.
  action: Migrate them on 0.8.3 with the module `influxdb_migrate_data`.
old-shards-gone:
  severity: error
  meaning: A rollback needs the 0.7 shards, which were removed without a backup.
  action: Restore your own backup into an installation of 0.7.
open-files:
  severity: blocker
  meaning: 0.8 has a shard for each database and space, and would exceed the service's limit of open files.
  action: Raise the limit and restart InfluxDB, or set `max-open-shards` in `[storage]`.
pause:
  severity: error
  meaning: "`influxdb_legacy_pause` is not a Go duration."
  action: Use a value such as `0s`, `100ms` or `1m30s`.
raft-missing:
  severity: error
  meaning: The raft directory is empty, so 0.8 would mark every shard without migrating it.
  action: Check `[raft] dir`.
series-names:
  severity: error
  meaning: 0.8 cannot migrate a series with a backslash, double quote or tilde in its name, or a tilde in a column's name.
  action: Copy its points to another series and delete them. A series with a tilde must be dropped.
service-not-running:
  severity: error
  meaning: The service is stopped, so its data cannot be read.
  action: Start it.
service-unknown:
  severity: error
  meaning: The service does not exist.
  action: Set `influxdb_legacy_service`, or install the packaged service.
shard-space-database:
  severity: error
  meaning: Spaces are listed for an unknown database, or a database's name cannot be used in a URL path.
  action: Correct the name, or copy the data into another database.
shard-space-default:
  severity: blocker
  meaning: No space matches `/.*/`, so the server may create a space `default` that shadows all others.
  action: End the list with a catch-all, or accept if every series is matched.
shard-space-expires:
  severity: blocker
  meaning: Data older than `retentionPolicy` would be deleted minutes after its migration.
  action: Extend the retention, or accept the loss.
shard-space-fewer-copies:
  severity: warning
  meaning: A space has fewer replicas than 0.7 had.
  action: Raise `replicationFactor`, unless this is intended.
shard-space-field:
  severity: error
  meaning: A space has an unknown, missing or invalid key.
  action: Correct `influxdb_legacy_shard_spaces`.
shard-space-form:
  severity: error
  meaning: A database's entry is not a list of spaces.
  action: Correct `influxdb_legacy_shard_spaces`.
shard-space-lengths:
  severity: blocker
  meaning: A database's spaces differ in `shardDuration`, so time range queries across them miss shards.
  action: Use one duration, or accept if no query reads series of several spaces.
shard-space-name:
  severity: error
  meaning: Two spaces share a name, or a space named `default` is not a catch-all.
  action: Rename it.
shard-space-overlap:
  severity: warning
  meaning: Two spaces match some of the same series, which go to the first.
  action: Make them disjoint, unless this is intended.
shard-space-replication:
  severity: error
  meaning: A space has more replicas than the cluster has servers.
  action: Lower `replicationFactor`.
shard-space-unknown:
  severity: info
  meaning: Two regular expressions are too complex to compare.
  action: Check them for overlap manually.
shard-space-unreachable:
  severity: error
  meaning: An earlier space matches everything that this one does.
  action: List the more specific space first.
shard-space-value:
  severity: error
  meaning: The server would reject or misread a name, expression or duration.
  action: Correct it.
split-random:
  severity: warning
  meaning: 0.7 spreads some series randomly over shards, which 0.8 cannot do.
  action: Check that one server can handle the writes to each series.
users-restored:
  severity: warning
  meaning: A rollback restores the passwords and permissions from before the upgrade. Preflight cannot see whether they have changed.
  action: Repeat any such changes afterwards.
writes-since:
  severity: blocker
  meaning: A rollback loses points written since the upgrade, or they could not be counted.
  action: Export what you need, then accept.
