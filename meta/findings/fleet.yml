# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
accept-unknown:
  severity: warning
  meaning: "`fleet_accept` lists an id that neither the collection nor a hook uses."
  action: Check the spelling, or remove it.
access-administrators:
  severity: blocker
  meaning: A user becomes an administrator through the change.
  action: Revoke the privilege, or accept the finding.
access-anonymous:
  severity: blocker
  meaning: A request without credentials is refused before the change and allowed after it.
  action: Restrict it in the configuration, or accept the finding.
access-network:
  severity: blocker
  meaning: The change opens a port, or binds or publishes one on more addresses.
  action: Set the bind address in the configuration or the container's definition, or accept the finding.
access-privileges:
  severity: blocker
  meaning: A rollback or a restore brings back InfluxDB privileges that have since been revoked.
  action: Accept the finding, and revoke them again afterwards.
access-settings:
  severity: blocker
  meaning: A restart would apply a setting that can admit more clients.
  action: Undo the setting, or accept the finding.
access-unchecked:
  severity: blocker
  meaning: The current or the earlier users or settings cannot be read, so a rollback or a restore may bring back revoked access or lock users out.
  action: Accept the finding, and check the users and their privileges afterwards.
access-unencrypted:
  severity: blocker
  meaning: A port uses TLS before the change and not after it.
  action: Enable TLS in the configuration, or accept the finding.
access-users:
  severity: blocker
  meaning: A rollback or a restore brings back users, tokens or administrators that were removed since. A restore can also bring back a replaced password.
  action: Accept the finding, and repeat those changes afterwards.
answers-differ:
  severity: blocker
  meaning: After the change, a read through the API misses databases, points or documents that it returned before, and nothing shows that a client removed them.
  action: Check the server's log and its cluster. Accept the finding only if a client deleted that data during the run.
backup-foreign:
  severity: blocker
  meaning: A restore would use the backup of the host in `fleet_backup_host`, although this host has a newer one of its own.
  action: Unset `fleet_backup_host`, or accept the finding.
backup-held:
  severity: blocker
  meaning: The backup is that of a drill copy, so the restored server would send nothing to its subscribers and peers.
  action: Restore a backup of the original; or accept the finding, and [release the hold](../drill.md#releasing-the-hold-by-hand).
certificate-expired:
  severity: blocker
  meaning: The restored server would use a certificate that has expired.
  action: Put a valid certificate and its key in place first, or accept the finding.
certificate-unchecked:
  severity: blocker
  meaning: The restored server has a certificate whose expiry cannot be read, usually because the node lacks `openssl`.
  action: Install `openssl`. If you accept the finding, an expired certificate stays in place.
change-bypassed:
  severity: warning
  meaning: A newer version than the last run left was installed from outside. It is an error in a rollback, which cannot undo that.
  action: >-
    Check the data, and run the upgrade with that version as the target, which records it.
    Or [downgrade](../rollback.md#downgrading-an-upgrade-from-outside) with `fleet_rollback_version` and `fleet_rollback_package`.
change-undone:
  severity: error
  meaning: >-
    An older version than the last run left was installed from outside. A warning if this run resolves it.
    If that version serves, it is an error only in a rollback that has no backup to verify it with.
  action: >-
    Roll back; or correct whatever manages the host, and install the newer version again. If the rollback restores earlier data or metadata, as
    to InfluxDB 0.11, install the newer version first. To keep a version that cannot be rolled back, run the upgrade with it as the target.
cleanup-unchecked:
  severity: blocker
  meaning: A [cleanup](../cleanup.md) could not check whether the upgraded server rejects clients, for example because the inventory's credentials are wrong.
  action: Remove the cause. If you accept the finding, the rollback is removed without that check.
clients-behavior:
  severity: [warning, blocker]
  meaning: Clients send requests that the other version also takes, but treats differently.
  action: Change the clients as the finding says.
clients-cut-off:
  severity: blocker
  meaning: After the start, a container's API no longer answers at a published address, or under one of its names.
  action: Check the server's bind address, the engine's DNS and the firewall, or accept the finding.
clients-ended:
  severity: warning
  meaning: Clients sent no login before authentication was turned on, so the server already refuses them.
  action: Check that each has a login now.
clients-rejected:
  severity: blocker
  meaning: Since its upgrade or rollback, a server [keeps rejecting clients](../clients.md#after-the-change) that the plan did not name.
  action: Fix the clients, roll the node back, or accept the finding. If the clients have moved, shorten `fleet_clients_period`.
clients-seen:
  severity: info
  meaning: The clients that preflight found, and the period that it saw. CouchDB's log does not show tokens without `exp` or oversized documents.
  action: Check the clients that connect less often.
clients-unchecked:
  severity: blocker
  meaning: >-
    The change is known to break some clients, and not all could be seen. The log or the counters are off, filtered or unreadable, or cover
    only a part of `fleet_clients_period`: the log is too large, was rotated away or lost lines to journald's rate limit, or a restart has reset
    the counters, which alone show the clients of InfluxDB 2 and of the inputs of 1.x. A log that is older than the data is enough. A rollback
    needs only the time since its upgrade, and is not stopped if the server is down.
  action: >-
    Turn them on and wait until every client has connected, raise `fleet_clients_read_time`, or shorten the period if every client connects
    that often. Or check the clients yourself, and accept the finding.
clients-unknown:
  severity: [info, warning]
  meaning: >-
    Some clients, or some of their requests, cannot be seen in the log and the counters, and the change needs no decision for that.
    A warning names the fields or databases that the new version treats differently.
  action: >-
    Turn them on, or check the clients yourself. CouchDB must log at the level `notice` or `info`, to a file or the journal.
cluster-busy:
  severity: error
  meaning: Another run has locked a member of the cluster that is outside this run.
  action: Wait for that run. If it is dead, include the member in this run, or set `fleet_break_lock`.
cluster-incomplete:
  severity: error
  meaning: The path changes all nodes of a cluster at once, and another member is refused.
  action: Fix the findings of that member.
cluster-mixed:
  severity: info
  meaning: Members of the cluster outside this run have an older version, or could not be inspected.
  action: Upgrade them too, before any cleanup.
config-unprotected:
  severity: warning
  meaning: After a rollback by an earlier release, a package update would overwrite edited configuration files. It fails a strict `status`.
  action: >-
    Mark the files as edited, as the finding describes. If configuration management writes a file, add the blank line there too. On rpm hosts,
    change a symbolic link to another spelling of its target, such as `/srv/./influxdb.conf`. An upgrade with the collection needs none of this.
container-ambiguous:
  severity: error
  meaning: Several containers have a server of the product, or the state directory belongs to another of its servers.
  action: Set `fleet_container`, and give each its own `fleet_state_dir`.
container-changed:
  severity: blocker
  meaning: >-
    After the start, the new container differs from its predecessor in more than the image. If a unit's script creates the container,
    the two cannot be compared any earlier.
  action: Correct the definition, or accept the finding.
container-defaults:
  severity: warning
  meaning: A new container will differ in a setting that no client notices, such as its log options.
  action: State it in the definition, if it must stay.
container-definition:
  severity: error
  meaning: The image cannot be changed safely in what defines the container.
  action: Follow the remedy in the message.
container-dependents:
  severity: [blocker, warning]
  meaning: Other containers are linked to this one or share its network namespace, or clients may keep using its old IP address.
  action: Use a network and a fixed address; or accept the finding, and restart, reconfigure or recreate them afterwards.
container-edited:
  severity: blocker
  meaning: A configuration file was changed inside the container.
  action: Copy it out, and mount it.
container-identity:
  severity: error
  meaning: A new container would give CouchDB another node name or cookie.
  action: Set the host name or `COUCHDB_ERLANG_COOKIE`.
container-none:
  severity: error
  meaning: An image or a container was given, but no such container has the server.
  action: Start it, correct `fleet_container`, or give a package.
container-owner:
  severity: blocker
  meaning: The new image's user cannot write to a mounted directory, such as one for logs or backups.
  action: Change its owner, or accept the finding if nothing writes there.
container-path:
  severity: error
  meaning: The versions cannot be changed in a container, as from InfluxDB 1.x to 2.x.
  action: Stay within the major version, or move the data to a server from a package.
container-pending:
  severity: [error, blocker]
  meaning: The definition would now create a container that differs from the running one.
  action: Give a start script's variables in `fleet_container_variables`, undo the edits, or apply them with the running image.
container-port-moves:
  severity: warning
  meaning: The engine chose a published port, so a new container can get another.
  action: Name the host's port in the definition.
container-storage:
  severity: error
  meaning: Data or settings are not in a lasting mount on a local disk.
  action: Copy them into a named volume or a bind mount before any stop.
container-unhealthy:
  severity: [blocker, warning]
  meaning: The engine reports that the container's health check fails. This blocks only an upgrade that has not begun.
  action: Correct the server or the check, or accept the finding. A failing check cannot verify the change.
container-unsupported:
  severity: error
  meaning: The container is rootless, belongs to an orchestrator, or has an unsupported product.
  action: Take a backup, and change the image with that system.
cookie-rejected:
  severity: blocker
  meaning: The peers of a CouchDB member that is to be rebuilt reject the Erlang cookie in its backup.
  action: Choose a newer backup. If you accept the finding, the run stops until you have given the member their cookie.
copy-sends:
  severity: blocker
  meaning: A server that is restored on another machine would send to the original's subscribers, replication peers or search service.
  action: Stop the original for good, and accept the finding. To test a backup, run a [drill](../drill.md).
data-diverged:
  severity: error
  meaning: InfluxDB 1.x has run after the conversion to 2.x. A warning if 2.x is installed again.
  action: Delete neither copy of the data, and merge them.
data-gone:
  severity: blocker
  meaning: A data directory has no shards, so a cleanup might remove their only copy.
  action: Mount or restore it. Accept the finding if you moved or dropped the data.
data-hidden:
  severity: blocker
  meaning: After a restart, the server would use other directories or another Erlang name, and so no longer serve its data.
  action: Undo the setting, or accept the finding. A difference in the data then fails nothing.
data-stranded:
  severity: error
  meaning: The installed version does not read the data that another one wrote.
  action: Stop the service, and install that version again. For CouchDB, accept the finding only if you have restored the older data yourself.
deletions-unlisted:
  severity: blocker
  meaning: >-
    With `fleet_restore_keep=restored`, the CouchDB server that is replaced cannot list its deletions, so they can arrive from its peers again.
    An undo can never rule that out.
  action: Start the server, and check the login. If you accept the finding, do the steps that the result lists.
detect-failed:
  severity: error
  meaning: Inspecting the node failed.
  action: Fix the error that the message quotes.
disk-space:
  severity: error
  meaning: The backup and the packages need more space than the state directory has.
  action: Free disk space, or set `fleet_state_dir`.
downgrade-no-return:
  severity: error
  meaning: The installed package is not cached and cannot be rebuilt, so a failed downgrade could not return to it.
  action: Put it into the package manager's cache, or reinstall it.
downgrade-unheld:
  severity: warning
  meaning: Nothing holds the package, so a system update can undo the downgrade.
  action: Set `fleet_hold=true`, and correct the version in whatever manages the host.
downgrade-unsupported:
  severity: error
  meaning: The product, the versions or the installation rule out a [downgrade](../rollback.md#downgrading-an-upgrade-from-outside).
  action: Follow the message, or return to a full backup with the `restore` playbook.
downgrade-untried:
  severity: blocker
  meaning: The old version cannot be tried on a clone of the data before a downgrade.
  action: Fix the cause, such as too little disk space. Or take a full backup, and accept the finding.
failed-before:
  severity: warning
  meaning: The last attempt to install this package on the node failed.
  action: Fix the cause that the message names, or exclude the node.
file-diverted:
  severity: warning
  meaning: "`dpkg-divert` redirects a packaged file other than the configuration, so the file at the original path stays."
  action: Check that it works with the new version.
file-fixed:
  severity: error
  meaning: A file to be replaced is a mount point or immutable, or a directory of the package is read-only.
  action: Run the command in the finding.
health-failed:
  severity: blocker
  meaning: The container's health check did not fail before, but fails with the other image, in its test before the stop or after the start.
  action: Make the check work with both images, or accept the finding.
hold-unsupported:
  severity: [blocker, warning]
  meaning: >-
    `fleet_hold` is set, but the node cannot hold the package. In a rollback or recovery this is a warning. Holds are not supported with dnf 5,
    archives or Cloudant Local.
  action: Install the versionlock plugin, or set `fleet_hold=false` for the host.
full-backup:
  severity: [error, blocker, warning]
  meaning: >-
    No full backup can be written. It is a blocker if the run relies on a backup that is more than a day old,
    or older than a damaged one. It is a warning if that backup is fresh, or if the upgrade has begun.
  action: Follow the message.
full-backup-none:
  severity: blocker
  meaning: The upgrade cannot be rolled back, and its default backup cannot be written.
  action: Follow the message. Accepting the finding turns that backup off, even where it could be written.
hook-failed:
  severity: error
  meaning: The [preflight hook](../hooks.md#your-own-preflight-checks) failed, did not finish, or set an invalid finding.
  action: Fix the hook, or run with `-e fleet_hook_preflight=`.
hook-unchecked:
  severity: blocker
  meaning: >-
    With `fleet_plan_only` or `fleet_plan`, a hook includes a file or a role that is missing, unreadable or named by a variable.
    The saved plan would not notice an edit of it.
  action: Name it without a variable, and make it readable. Or review it by other means, and accept the finding in both runs.
host-managed:
  severity: info
  meaning: Configuration management, automatic updates, a pin or a watchdog can change the package, its settings or its service.
  action: Pause it for the run if needed, and give it the changes that the result lists.
image-layout:
  severity: error
  meaning: The new image would start the server on other paths, without its mounted configuration, under another node name, or on another address.
  action: State them in the container's own settings, or choose an image that is built like the running one.
image-moving:
  severity: warning
  meaning: The tag also names later versions, so a pull can upgrade the server unchecked.
  action: Name the full version.
image-required:
  severity: error
  meaning: A package was given for a server in a container.
  action: Set `fleet_package.image`.
image-start:
  severity: blocker
  meaning: The new image's entry point fails with the container's settings, and the running image's does not.
  action: Correct the settings, and apply them with the running image.
image-unchecked:
  severity: blocker
  meaning: The new image's start could not be tested, as when the entry point needs the network.
  action: Check that it has the running image's paths and user, and accept the finding.
image-variant:
  severity: warning
  meaning: The target is another variant, such as Debian in place of Alpine, or from another repository.
  action: Name the running variant, or check the scripts that run in the container.
jobs-stopped:
  severity: blocker
  meaning: A continuous query, subscription or replication job runs before the change and not after it.
  action: >-
    Recreate it in a form that the version accepts, remove it, or accept the finding. If a continuous query uses a name that has become a
    keyword, quoting it does not help. Use another name, or recreate the query after the upgrade.
link-unsafe:
  severity: blocker
  meaning: A symbolic link of the service's user leads to another user's files. Package scripts can follow it as root; the collection does not.
  action: >-
    Remove the link, or give it to root with `chown -h`. If you keep the link, InfluxDB's package gives its target to the service's user.
lock-held:
  severity: error
  meaning: Another run holds the lock of the node.
  action: Wait for that run to end. If it was killed, wait until the lock expires, or set `fleet_break_lock=true`.
logins-lost:
  severity: blocker
  meaning: The version that is to run cannot read the stored password hashes of some users, or a restored snapshot lacks their current passwords.
  action: Set these passwords again in a format that it reads; or accept the finding, and set them afterwards.
logrotate-removed:
  severity: info
  meaning: The new package has no logrotate file. The upgrade keeps the old one, because the service logs to a file or you have edited it.
  action: None.
machine-twice:
  severity: error
  meaning: Two inventory names refer to one machine, which would be changed twice at once.
  action: Keep only one of them in the run.
node-relapsed:
  severity: [blocker, warning]
  meaning: >-
    The server has crashed or stopped since an earlier run upgraded it.
    This is a blocker while other nodes are still to get that version, and for a crash also until the node's `cleanup`.
    Before each wave, a run looks for relapses on the canaries, on the previous wave, and in the clusters that go next.
    At the end, it checks every node that it upgraded. The checks include nodes that an earlier run upgraded, unless `--limit` excludes them.
    A crash between runs is noticed if systemd or the container engine recorded it, or if the server is still down.
    During a run, even a manual restart counts as a relapse under an init script, which does not record why a server restarted.
  action: >-
    Look at the service's log. Roll the node back if the new version is the cause. Otherwise add the `node-relapsed:TIME@HOST` that the run
    offers to `fleet_accept`. Without `:TIME`, you would accept later crashes too.
node-unreachable:
  severity: blocker
  meaning: Ansible cannot connect to the node.
  action: Restore the connection, exclude the node, or accept the finding to continue without it.
not-checked:
  severity: info
  meaning: A check lacked its evidence, and the change is not known to cause the harm that it looks for. The report lists it under "Not checked".
  action: Check it yourself if it matters to you, or fix the cause.
one-way:
  severity: blocker
  meaning: The path has no rollback.
  action: Take a backup that you can restore, then accept the finding.
other-server:
  severity: [info, error]
  meaning: >-
    The host has servers of several products, and the run leaves one alone. An error if the run could mean either, if the selected one is missing,
    or if a change of another is unfinished.
  action: Select the product's group with `--limit`, or set `fleet_product`. Finish or recover the other server's change first.
overlay-space:
  severity: blocker
  meaning: The data is in the lower layer of an overlay, and copying it up needs more space than is free. A warning if the layers are hidden.
  action: Enlarge the upper layer's file system, or move the data off the overlay.
package-arch:
  severity: error
  meaning: The package is for another architecture, or none was given for the node's.
  action: Give a package for [each architecture](../packages.md#mixed-fleets).
package-compression:
  severity: error
  meaning: The node's dpkg cannot decompress the package or the rollback package, typically because it predates zstd.
  action: Update dpkg, or repack the file with gzip.
package-conflicts:
  severity: error
  meaning: dpkg or rpm would refuse the package.
  action: Fix the conflict that the finding quotes.
package-displaces:
  severity: [error, blocker, warning]
  meaning: >-
    Another package owns some of the new package's files. The upgrade removes it and a rollback reinstalls it. This is an error if it cannot be
    removed, and a blocker if it has programs that the new package lacks.
  action: Remove what depends on that package. Copy the programs that you need, and accept the finding.
package-held:
  severity: info
  meaning: The package is on hold. It is upgraded anyway and stays on hold.
  action: None.
package-locked:
  severity: warning
  meaning: Another process holds the lock of dpkg or rpm. The run waits up to 300 seconds for it before the change, and then fails.
  action: Let that process finish, or end it if it hangs.
package-manager:
  severity: error
  meaning: The package's format does not match how the product is installed on the node. An upgrade cannot switch between a tar archive and a deb or rpm.
  action: Set `fleet_package` per host or group.
package-mismatch:
  severity: error
  meaning: The installed version differs from the running one. It stops only an upgrade with another target.
  action: >-
    Upgrade to the installed version, or install the running one again. To keep your configuration, pass `--force-confold` to dpkg. Set any hold
    again afterwards.
package-needs:
  severity: error
  meaning: The node lacks dependencies of the package.
  action: Run the command in the finding.
package-pinned:
  severity: blocker
  meaning: An apt pin or a version lock forbids the target version, or would replace it at the next update.
  action: Change the pin or lock, or accept the finding and change it afterwards.
package-product:
  severity: error
  meaning: The package contains another product.
  action: Set `fleet_package` to a matching package.
package-refused:
  severity: error
  meaning: The node's settings refuse the rpm, because it is not signed or has MD5 digests in FIPS mode.
  action: >-
    Use a package that the node accepts. Import the key of a signed package on the node.
package-removed:
  severity: error
  meaning: The package that the last run left was removed.
  action: Install it again.
package-repository:
  severity: error
  meaning: The node's repositories lack the target version, or their package is damaged or fails `gpgcheck`.
  action: Update the package lists, or give the package as a file or URL.
package-unchecked:
  severity: error
  meaning: Querying dpkg or rpm failed.
  action: Fix the error that the message quotes.
package-unconfigured:
  severity: blocker
  meaning: An installation from outside did not finish. Only `status` reports it.
  action: Run `dpkg --force-confold --configure -a`.
package-unfinished:
  severity: error
  meaning: An installation or removal of the running version's package is incomplete.
  action: Run the command in the finding, or reinstall the package.
package-version:
  severity: error
  meaning: The package does not contain the target version.
  action: Correct `fleet_package` or `fleet_target_version`.
path-replaced:
  severity: blocker
  meaning: A link stands in place of a packaged binary, or a file in place of a packaged link. The installation would overwrite it.
  action: Save it if you need it, and accept the finding.
peer-unhealthy:
  severity: [blocker, warning]
  meaning: >-
    A member of the cluster outside this run is down or unreachable, has an unfinished change, or has variables that cannot be read.
    Or an earlier node stopped during the soak time. An unhealthy member that you excluded with `fleet_hosts` causes only a warning.
  action: Repair that node first.
peers-incomplete:
  severity: blocker
  meaning: After a restore of CouchDB, documents were not kept, or a replication has not started, has not caught up or cannot be checked.
  action: Do what the message says, and repeat the run without `fleet_accept`. Or accept the finding.
peers-skipped:
  severity: blocker
  meaning: A CouchDB server replicates with others. After its restore, those replications would skip documents or repeat deletions.
  action: Set [`fleet_restore_keep`](../restore.md#couchdb-servers-that-replicate). Accept the finding only if the peers no longer matter.
process-foreign:
  severity: error
  meaning: A process outside the service, such as a container, runs in its place.
  action: Name the right service or container, or stop that process.
ready-probe:
  severity: error
  meaning: The running server fails the request by which the node would tell that it has restarted.
  action: Make the URL in the message work from the node itself. Restart a server whose certificate was renewed since its start.
restart-differs:
  severity: blocker
  meaning: >-
    A restart would change the service's user, arguments, environment, limits or a setting. Or an edited setting cannot be compared. InfluxDB
    1.x does not report its shared secret, `[tls]` settings or Graphite templates, so any edit of a file that has them raises this finding.
  action: Review the changes, and undo any that you do not want. Then apply them with the playbook `restart`, or accept the finding to let the run apply them.
restart-fails:
  severity: error
  meaning: The running version failed a test start with the service's user, configuration and environment.
  action: Fix what the message names, such as an invalid setting or a missing certificate.
restart-isolates:
  severity: error
  meaning: After a restart, a member would have another name, cookie, port or protocol than its cluster expects.
  action: Undo that edit of the configuration or of vm.args.
restart-locks-out:
  severity: error
  meaning: After the restart, HAProxy's statistics page would refuse the login with which the run verifies the balancer.
  action: Keep the old `stats auth` line beside the new one for one restart, and then change the role's variables.
restart-prevented:
  severity: error
  meaning: The service cannot start again. Its unit is masked or invalid, or requires a program, file or service that is missing.
  action: Unmask or correct the unit, or restore what it requires.
restart-unchecked:
  severity: blocker
  meaning: The playbook `status` could not check what the next start needs.
  action: Correct the cause that the message names, and run it again.
restart-unfinished:
  severity: error
  meaning: A restart was interrupted, or failed its verification.
  action: Finish it with the playbook `restart`.
restart-unsupported:
  severity: error
  meaning: The playbook `restart` does not support InfluxDB 0.7 and 0.8, or a server whose migration is unfinished.
  action: Leave the host out of the run.
restore-repeated:
  severity: blocker
  meaning: A restore or rebuild has finished on this node, and the run would replace its data, with the writes since.
  action: Follow the remedy. To replace the data, accept the printed `restore-repeated:TIME`, which works only once.
restore-replaces:
  severity: [blocker, warning]
  meaning: The playbook `restore` replaces the version, the configuration and the data. Everything written since the backup began leaves the server.
    Accepting this finding accepts only that loss. Its warnings have details, such as the logins that were added since.
    In a rollback, the warning says that the last change is a restore, which only `restore` undoes.
  action: Check the backup's name and time, and accept the finding.
retention-shortened:
  severity: blocker
  meaning: A retention policy or bucket is shorter in the backup, and the restore cannot lengthen it before the start, as in InfluxDB 2.0.
  action: Accept the finding, and lengthen it yourself before the first retention check.
rollback-none:
  severity: blocker
  meaning: The package of the running version is not cached and cannot be rebuilt from the installed files.
  action: Set `fleet_rollback_package`. If you accept the finding, a failed upgrade cannot be rolled back.
rollback-removed:
  severity: error
  meaning: The `cleanup` playbook removed the backup that the rollback needs.
  action: Downgrade with `fleet_rollback_version` and `fleet_rollback_package`, return to a full backup with the `restore` playbook, or restore your own.
rollback-version:
  severity: error
  meaning: Undoing the node's last upgrade does not lead to `fleet_rollback_version`. Or an older `fleet_rollback_package` is set without that version.
  action: Roll back one upgrade at a time, correct the version, or exclude the node. After an upgrade from outside, set both variables.
rollouts-differ:
  severity: error
  meaning: The selected nodes would undo different rollouts, or a later upgrade has begun and changed none of them.
  action: Run the printed command for the rollout that you mean.
search-stale:
  severity: blocker
  meaning: A CouchDB server that is restored or rebuilt uses Clouseau or Nouveau. An index outside its data directories would miss later writes.
  action: Stop the search service, clear its index directory, and accept the finding.
server-interrupted:
  severity: [blocker, warning]
  meaning: >-
    The server's process ended while the run only inspected it. This blocks a new upgrade, unless the server restarted while it waited for its wave.
    Your hooks may restart the server. A migration watches only the host that runs it.
  action: Check that it serves, and find the cause in its log. Accept the finding only for a server that crashes without the run too.
service-changed:
  severity: blocker
  meaning: A setting or another property of the service changes, and neither a changed default nor an operator's edit explains it.
  action: Correct the configuration, or accept the finding.
service-disabled:
  severity: blocker
  meaning: The service does not start at boot. Only `status` reports it.
  action: Enable it, or accept the finding.
service-file-dangling:
  severity: error
  meaning: An edited unit, drop-in or script uses a file that the new package does not have.
  action: Use the packaged unit, or a copy of that file.
service-script-replaced:
  severity: blocker
  meaning: The service starts a packaged script that was edited. The upgrade or rollback would replace it.
  action: Make the change in a drop-in or an environment file, or save the script. Then accept the finding.
service-unchecked:
  severity: blocker
  meaning: Part of the service, such as its settings, ports, access rules or jobs, cannot be observed, so a change of it would go unnoticed.
  action: Fix the cause. Or accept the finding, and check that part yourself afterwards.
settings-foreign:
  severity: [blocker, error]
  meaning: The backup has a setting with which the server cannot start on this machine, such as the old machine's address. An error while a server runs here.
  action: Accept the finding. The restore stops before the start, and goes on when you have changed the setting and run it again.
signature-expired:
  severity: blocker
  meaning: A package's signature is correct, but its key has expired since it signed.
  action: Use the vendor's current key file. If the key has expired there too, and was not revoked, accept the finding.
start-needs:
  severity: blocker
  meaning: At its next start, the service could not read its configuration or TLS files, write its data or log, or listen on its address.
  action: Restore the owner, mode, file or address. Accept the finding if the service repairs that when it starts.
state-unchecked:
  severity: blocker
  meaning: "`change.json` in the state directory is empty or damaged, so an earlier run may have left the node out of service."
  action: Check the node and its load balancers. Then remove the file, or accept the finding.
swap-unfinished:
  severity: error
  meaning: An upgrade to another target version was interrupted. For a restart, any upgrade or rollback is unfinished or unverified.
  action: Finish it with that target, or run the `recover` playbook.
update-unchecked:
  severity: warning
  meaning: Automatic updates may install another version. Only `status` reports it.
  action: Hold the package, or exclude it from automatic updates.
user-missing:
  severity: error
  meaning: The backup's data belongs to a user that this machine lacks, and that the package does not create.
  action: Create the user.
verification-partial:
  severity: blocker
  meaning: Part of the data cannot be compared.
  action: >-
    Raise the limit that the message names, start the server, or accept the finding. If something else started the new version
    before the snapshot was taken, the earlier data cannot be compared any more. Check it against your own backup, then accept.
version-changed:
  severity: blocker
  meaning: The hook `while_stopped` has changed the server's version, without a backup or a rollback.
  action: Install the former version again, or accept the finding to verify and keep the new one.
version-path:
  severity: [error, blocker, warning]
  meaning: >-
    No path leads from the installed version to the target. A warning for a node that keeps a later version of the same major version,
    unless all nodes are ahead, or its cluster would be left with two minor versions.
    In the rebuild of a CouchDB member, its backup has another version than its peers. That is a blocker if they can work together.
  action: Choose the target or the backup that the message suggests.
version-untested:
  severity: blocker
  meaning: The installed or target minor version is newer than any that the collection knows.
  action: Update the collection, or read the release notes and accept the finding.
