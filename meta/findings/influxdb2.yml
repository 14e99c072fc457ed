# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
anonymous-clients:
  severity: blocker
  meaning: Authentication is off in 1.x, and 2.x refuses every request without valid credentials. A warning if the log shows no such client.
  action: Create users with grants and give all clients their credentials first, or give them tokens after the upgrade.
bucket-unqueried:
  severity: warning
  meaning: No DBRP mapping in the token's organization reaches these buckets, so they are verified in their files, and queried only by a sample in Flux.
  action: For a bucket of that organization, create a mapping.
clients-partial:
  severity: [warning, blocker]
  meaning: >-
    A client's writes get HTTP 400. If a line is malformed, 1.x stores the rest of the batch, and 2.x drops it. 1.5 to 1.8 drop a batch
    that has two types for a new field, which is a blocker only if the errors recur.
  action: Correct the client's lines. Accept the finding if its errors have another cause.
config-missing:
  severity: warning
  meaning: >-
    The server reads a YAML file. A package update outside the collection would write `/etc/influxdb/config.toml`, which takes
    precedence and can make the server start empty.
  action: Write the effective settings to `config.toml`.
config-replaced:
  severity: blocker
  meaning: "`/etc/influxdb/config.toml` exists with settings of its own, and a conversion from 1.x replaces it."
  action: Make those settings in the configuration of 1.x, and move the file away.
config-since:
  severity: blocker
  meaning: Settings were changed for 2.x, and a rollback to 1.x starts with the configuration of 1.x.
  action: Make the same settings for 1.x, then accept this.
continuous-queries:
  severity: blocker
  meaning: A continuous query [gets no task](../influxdb2.md#continuous-queries), because it is not plain or not verified. It stops with 2.x.
  action: Write a Flux task for it after the upgrade. The report has its text.
inputs-unsupported:
  severity: blocker
  meaning: 2.x has no UDP, Graphite, collectd or OpenTSDB input, no Unix socket and no JWT login. A warning if they are unused.
  action: Run Telegraf on that address, or move the clients to the HTTP API.
metadata-unchecked:
  severity: blocker
  meaning: A bolt or SQLite file cannot be read, so it is unknown whether the server starts again, or what a restored snapshot makes valid again.
  action: Do not restart the server before the file can be read. After a restore, revoke again what you had revoked since the upgrade.
metadata-unreadable:
  severity: error
  meaning: The bolt or SQLite file is damaged, so a rollback cannot keep the current data.
  action: Set `influxdb_rollback_data` to `snapshot`.
password-stale:
  severity: warning
  meaning: The primary user's password was replaced, but the v1 authorization of the same name still accepts the old one.
  action: Run `influx v1 auth set-password`, or deactivate that authorization.
password-twice:
  severity: info
  meaning: The primary user and the v1 authorization of the same name have separate passwords.
  action: Always change both, with `influx user password` and `influx v1 auth set-password`.
passwords-short:
  severity: blocker
  meaning: From 2.7.6, a login with fewer than 8 characters fails. The finding names the users whose password the run could not check.
    It knows only `influxdb_admin_password`, and only a server that requires a login confirms that.
  action: Count the characters of the password in each named user's client, and lengthen the short ones first.
passwords-unchecked:
  severity: blocker
  meaning: Authentication is off in 1.x, so the passwords that clients send were never tested. 2.x tests them.
  action: Turn authentication on first, or check the passwords and accept the finding.
replication-expires:
  severity: [warning, blocker]
  meaning: >-
    The other version discards a replication's unsent writes sooner. From 2.9, a `maxAgeSeconds` of 0 means a week, and the most is 60 days.
    A blocker if the queue has already waited for half of the new limit.
  action: Let the remote receive the queue, or set `maxAgeSeconds` as the finding says.
server-empty:
  severity: error
  meaning: The server runs without its data, and lets anyone set it up.
  action: Do not set it up. Correct `bolt-path` and `engine-path`; or, if the data is that of 1.x, remove `influxdb2`, and install and start 1.x.
service-customized:
  severity: error
  meaning: An edited unit or a drop-in would start the other major version with this one's command or environment, or with `INFLUXD_*` variables.
  action: Use the packaged unit, and a drop-in without `ExecStart`, `Type` and `PIDFile`. Set such variables after the conversion.
settings-dropped:
  severity: blocker
  meaning: 2.x has no counterpart of settings that are customized in 1.x.
  action: Enforce them in a proxy, if you need them.
settings-unused:
  severity: warning
  meaning: >-
    Customized settings of 1.x belong to parts that 2.x replaces, or turn off a limit or a log. If 1.x requires a login for `/metrics` or
    `/debug/pprof`, the conversion turns that endpoint off, because 2.x cannot protect it.
  action: Usually nothing.
setup-incomplete:
  severity: error
  meaning: The token, organization or primary user for 2.x is missing or invalid.
  action: Set `influxdb_token`, `influxdb_org`, `influxdb_admin_user` and `influxdb_admin_password`.
snapshot-required:
  severity: error
  meaning: 2.x is verified only against a snapshot, and the node would get none.
  action: Free disk space, or set `influxdb_verify_method` to `auto`.
start-prevented:
  severity: error
  meaning: The server runs, but 2.x would not start again with its data, as with a task of a deleted organization.
  action: Do not restart it. Remove what the message names while it still runs.
storage-unchecked:
  severity: blocker
  meaning: It is unknown which files the server has open, so its next start may not find its data.
  action: Compare `bolt-path` and `engine-path` with the open files of the process, then accept the finding.
subscriptions:
  severity: blocker
  meaning: 2.x has no subscriptions.
  action: Write to the subscribers too, or create a replication after the upgrade.
subscriptions-missed:
  severity: warning
  meaning: The subscriptions return with a rollback to 1.x, but get none of the points that were written under 2.x.
  action: If a subscriber needs them, export that period with `influx_inspect export`, and import it there.
tasks-created:
  severity: info
  meaning: A conversion has replaced continuous queries by [verified tasks](../influxdb2.md#continuous-queries).
  action: Nothing.
tasks-failing:
  severity: warning
  meaning: The last run of a task, check or notification rule has failed, although it has succeeded before.
  action: Read the log of its runs, and correct or deactivate it. If an upgrade broke it, you can roll back.
tokens-lost:
  severity: blocker
  meaning: A downgrade to 2.7 deletes the tokens of which only the hash is known.
  action: Turn `use-hashed-tokens` off, restart the server and give their clients new tokens; or accept the finding.
users-limited:
  severity: [info, warning]
  meaning: Administrators of 1.x can only read and write in 2.x, and users without grants are left out.
  action: Give clients that manage databases a token of 2.x.
v2-copy:
  severity: warning
  meaning: The directory of 2.x is on another file system than the data, so the TSM files are copied.
  action: Check that it suits the future data, or set `influxdb_v2_dir`.
v2-directory:
  severity: error
  meaning: The directory of 2.x holds another installation, is inside the data of 1.x, is not writable for the service, or has too little disk space.
  action: Correct that, or set `influxdb_v2_dir`.
