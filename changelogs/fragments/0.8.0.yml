---
breaking_changes:
  - Packages compressed with zstd are read with the standard library. On a controller with Python before 3.14, install ``requirements.txt``
    again, which has ``backports.zstd`` in place of ``zstandard``.
  - couchdb_maintenance, cloudant_maintenance - fail if the node is the last member that serves, the last in a load balancer,
    or has the last serving replica of a shard range. Set ``force`` to cause that outage. A server without peers is not affected.
  - haproxy_server - fails to drain or disable the last of several servers that gets requests, unless ``force`` is set.
  - couchdb - an upgrade across 2.3 or 3.0 stops with the blocker ``full-backup-none`` if its default backup cannot be written,
    as without enough disk space, or if the run selects only some members of a cluster that has no backup. Add ``full-backup-none``
    to ``fleet_accept`` to go without one.
  - cleanup - empties ``00-dbfleet-rollback.ini``, once no member of the CouchDB cluster runs 3.3 or earlier, or can roll
    back to it. CouchDB then uses its own password hashes and checksums, which 3.3 cannot read.
  - A server that keeps rejecting a client which it served before fails its node with ``clients-rejected``, also after the
    last wave and in a rollback. A repeated upgrade is refused while that lasts. This only held further waves.
  - If the old InfluxDB does not start in a rollback, it is started once more, and then the rollback fails or returns to the
    new version. The rollback restored the metadata from before the upgrade, which hid newer databases and brought back dropped
    users.
  - cloudant_to_new_cluster - a run no longer copies later changes of a finished database by itself. Documents that were written
    to the old cluster after the finish stop it with the blocker ``late-writes``. If the copy would also delete documents
    that the applications may use, the blocker ``destructive-copy`` stops it too.
  - cloudant_to_new_cluster - ``database-deleted`` is a blocker at the finish, while the new cluster still has the database.
  - couchdb_replication, couchdb_metadata, couchdb_security - fail for a database whose migration from that source has finished,
    unless the new option ``force`` is set.
  - couchdb_replication - fails if a completed job has left out rejected documents, unless ``force`` is set. It only warned.
  - influxdb_to_enterprise - the finish of a copy stops with ``databases-left`` if the server has databases that are not selected.
    ``database-dropped`` is a blocker at the finish, and in a join.
  - influxdb_to_enterprise - if clients write to the server again after the finish, a run stops with ``late-writes``. It reported
    that the data was already migrated, as did a run that selected a database that the finish had left behind.
  - Without TLS, the controller sends API requests to inventory hosts through SSH, so that passwords and data do not cross
    the network in plain text. A route that you name, as with ``influxdb_api_host``, is still direct.
  - Reports and all other files of results have mode 0600, because they can hold a row of data.
  - A rollback undoes only the latest upgrade. A second run, or one after an automatic rollback, changes nothing and succeeds.
    To go back further, set ``fleet_rollback_version``.
  - A rollback whose nodes would undo different rollouts is refused with ``rollouts-differ``, and prints the command for each.
  - A report in ``fleet_rollback_run`` also stands for the earlier runs that its run retried or continued. To undo one run,
    give its id.
  - A rollback is refused if ``fleet_rollback_run`` is null, as it is for an empty value. The variable no longer has a default.
  - restore - a finished restore or rebuild is repeated only if its data is gone again, or with the ``restore-repeated:TIME``
    that the run prints for ``fleet_accept``. Stopping the service is no longer enough. A backup that was taken since the
    restore must be named.
  - cleanup - refuses a server that is stopped, has crashed since its upgrade or does not respond, unless ``node-relapsed``
    is accepted.
  - cleanup - keeps the snapshots and original files of an InfluxDB change whose ``data-missing`` was accepted, as ``newer-data``.
  - influxdb_metastore_backup - ``any_version`` defaults to true. With false, the module fails on 0.12 and later, where it
    did nothing.
  - influxdb_shard_space - a ``retention_policy`` that lets existing shards expire needs ``force``.
  - influxdb_cluster_member - ``state=absent`` fails if ``address`` or ``kind`` narrowly misses a member. It only warned.
  - A repeated upgrade fails with ``node-relapsed`` if a node has crashed since its upgrade and can still be rolled back.
    Once no other node was left to upgrade, this was a warning.
  - A rollback does not undo a node's upgrade if a later one was refused or has postponed the node, unless ``fleet_rollback_version``
    or ``fleet_rollback_run`` is set.
  - A repeated rollback, and ``cleanup``, fail with ``clients-rejected`` while the server keeps rejecting a client.
  - A rollback with ``influxdb_rollback_data=snapshot`` is refused if an earlier rollback has kept the data.
  - restore - a backup whose restore was undone, or followed by another restore, is restored again only with ``restore-repeated:TIME``.
  - An edited start script of the package stops an upgrade or a rollback with the blocker ``service-script-replaced``.
  - A container that its engine reports as unhealthy stops a new upgrade with the blocker ``container-unhealthy``.
  - The finding ``package-displaces`` is a blocker if the removed package has programs that the new one lacks.
  - The finding ``container-dependents`` is a blocker if the container's IP address will change, and a neighbor has it in
    its settings.
  - A saved plan also approves the task files, variable files, scripts and roles that its hooks name. If a hook has any, save
    the plan again.
  - backup, cleanup, fleet - need ``--limit`` or ``fleet_hosts`` if the inventory lists ``localhost`` outside the database
    groups.
  - API modules - a task on the controller that queries an inventory host runs without ``become``. It fails if it has both
    ``become`` and ``async``.
  - influxdb - a failed upgrade from 0.10 or 0.11 is not rolled back automatically once clients have changed the metadata.
    ``recover`` then needs ``metadata-since`` too, which now also covers altered retention policies, queries and subscriptions.
  - influxdb - new blockers are ``target-superseded`` with tsi1, ``index-mixed`` across 1.7.2, ``config-json-writes``, and
    ``clients-partial`` and ``clients-precision`` for recurring writes that 1.5 to 1.8 reject.
  - influxdb - a client that only a warning had named, or whose password InfluxDB 2 refuses, fails its node with ``clients-rejected``.
  - influxdb - a rollback without a snapshot, of a server that cannot be queried, is only partly verified.
  - influxdb_metastore_restore - does not restore the same backup twice, so a repeated task keeps later users and shards.
    It fails without a backup, and if it has to guess a ``data_dir`` that has none of the shards.
  - influxdb_metastore_backup - fails after saving a metastore whose file was deleted, unless the new option ``force`` is
    set.
  - influxdb_to_enterprise - ``subscriptions`` and ``metadata-differs`` are blockers at the finish and in a join. The rollback
    of a join stops with ``writes-since-join`` or ``users-since-join`` if there are newer points or users.
  - influxdb_legacy - ``shard-space-lengths`` is a blocker, and a rollback stops with ``metadata-since`` if it would remove
    newer databases, users or continuous queries. A shard space without ``replicationFactor`` gets that of 0.7 in place of
    1.
  - influxdb_cluster_member, influxdb_shard_space, influxdb_migrate_data - need ``force`` for a data node without the members'
    authentication, for different shard durations in one database, and for migrated points that are missing.
  - couchdb - accepting ``full-backup`` no longer turns off the default backup before an upgrade across 2.3 or 3.0. Accept
    ``full-backup-none`` for that.
  - couchdb - an upgrade stops for ``for each`` loops that the new JavaScript engine rejects (``javascript-unsupported``),
    for edited defaults whose replacement is unknown (``default-changed``), and for ``settings-lost`` and ``settings-misplaced``.
  - cloudant_db, cloudant_lb - an installer without a checksum is the blocker ``package-unproved``.
  - couchdb_to_new_cluster - stops for ``tokens-rejected``, ``settings-missing`` and ``replications-twice``.
  - restore - the rebuild of a CouchDB member also builds its views without ``autoupdate``, and fails if a view stays unbuilt
    (``views-unbuilt``).
  - couchdb_replication - ``state=restarted`` fails unless ``force`` is set, if a job has no document or its documents were
    rejected.
  - restore - ``restore-replaces`` accepts only the loss of what has changed since the backup. Each other harm has its own
    blocker, such as ``access-anonymous``, ``access-users``, ``peers-skipped``, ``copy-sends`` and ``backup-foreign``.
  - restore - the run fails with ``peers-incomplete`` if ``fleet_restore_keep`` has not kept every document, or a replication
    cannot be checked.
  - restore - a member of CouchDB 3.0 or 3.1 is no longer rebuilt, because its partitioned databases would lose their partitions.
  - status - ``fleet_status_strict`` fails a node whose newest backup is damaged or incomplete, or whose backups cannot be
    listed.
  - couchdb_replication - ``state=restarted`` fails on CouchDB 2.0, where it cannot check the restarted jobs.
bugfixes:
  - On a node with Python 3.14 or later, modules with parallel requests no longer start a second interpreter that warns of
    leaked semaphores.
  - A server's certificate file, or dpkg's list of a package's files, can contain text that is not UTF-8.
  - restore - the rebuild of a CouchDB member no longer breaks the internal replication of a partitioned database on CouchDB
    3.3.3 or later. The porting guide says how to find and repair a member that 0.7.0 has rebuilt.
  - haproxy_server - through the socket, a server that is ``DOWN`` or ``NOLB`` and has the requested state no longer counts
    as changed.
  - A steady writer of InfluxDB 2 that only pauses no longer holds a rollout.
  - A resumed upgrade whose start fails keeps the metadata that the new version may have written during the interruption.
  - If the disk fills up before the new InfluxDB has started, the next run finishes the upgrade. It stopped with ``verification-partial``.
  - The error for a full disk names its mount point.
  - cloudant_to_new_cluster - a run after the finish replicated what had been done to retire the old cluster. If its databases
    had been emptied, it deleted all their documents in the new cluster, and reported success.
  - cloudant_to_new_cluster - a purge in the new cluster after the finish no longer stops a repeated run with ``target-changed``.
  - A version can begin with ``v``, as in ``fleet_target_version=v1.12.4``. A version that YAML has read as a number is refused
    with the advice to quote it.
  - If the inventory lists ``localhost``, the playbooks ``status``, ``recover``, ``rollback`` and ``restore`` ask for a selection
    of nodes, where they used to fail on the controller's login.
  - After an upgrade of a part of a cluster, the next steps name the members that keep an older version (``cluster-mixed``),
    and suggest no cleanup.
  - restore - the same command no longer restores the backup again after a restart of the server, which lost the writes since.
  - restore - the same command with ``fleet_restore_keep=restored`` no longer brings back the documents that clients have
    deleted since.
  - influxdb_legacy - a cluster is not rolled back automatically once the new version has served clients on any member.
  - cleanup - refuses a container whose server hangs.
  - cleanup, status - sizes no longer include the holes of sparse files.
  - An upgrade keeps a logrotate file that is in use if the new package has none.
  - status - reports ``config-unprotected``.
  - influxdb_backup - fails if ``dest`` holds a backup that lacks one of ``databases``, or is of another ``only_database``. It
    reported that backup. Set ``dest`` to a new directory.
  - influxdb_backup - ``kind=legacy`` without ``databases`` backs up all databases. It saved only the metadata, and reported a
    verified backup. The module now fails on such a backup; take it again, in a new ``dest``.
  - influxdb_config - ansible-core 2.22 no longer redacts the diff.
  - influxdb_enterprise, influxdb_legacy - a new version that failed after it had served was rolled back automatically, which
    lost the metadata of Enterprise 1.2 or the writes of 0.8.
  - influxdb_enterprise - a data node without a request log now notices a steady writer that is rejected after the change.
  - influxdb_legacy - preflight adds up the backup and the shards on a shared disk, and checks the disk space for a rollback.
    A server with only HTTPS no longer gets an unencrypted temporary port.
  - cleanup - keeps the directories of a joined server if they hold values that the cluster lacks.
  - haproxy - preflight refuses edited ports and servers that HAProxy has not loaded (``config-unloaded``). They failed both
    the upgrade and its rollback.
  - haproxy_server - sets ``drain`` or ``maint`` again if a reload undoes it during the wait.
  - couchdb - the console names the login lockout of 3.4, and the report no longer says that the package has replaced ``00-dbfleet-rollback.ini``.
  - restore - a retention policy or bucket that was lengthened after the backup keeps the longer duration.
  - restore - InfluxDB's configuration is read correctly with a byte order mark, any line ending, comments and inline tables.
  - restore - a drill copy no longer uses the original's Nouveau, and a rebuild names a peer that has died.
  - backup - refuse an unmounted share that a systemd unit or autofs declares.
  - backup - find the newest backup even if the node's clock was wrong.
  - backup - name a share that has vanished or the disk that is full, and remove the partial backup once the share is back.
  - backup - do not report a precreated InfluxDB shard as lost after the shard duration was lengthened.
  - restore - reset the checkpoints of PouchDB, which ignores the new uuid behind a proxy that hides ``/``.
  - restore - restart the replications between the databases of one CouchDB cluster.
minor_changes:
  - A steady writer that InfluxDB 1.x rejects is found without a request log, from the server's counters.
  - The finding ``trial-surplus`` names the shards that the running server never opened, and suggests no ``DELETE`` for them.
  - couchdb_compare - the option ``source_since`` counts the writes and deletions that a replication would bring, without
    a full comparison.
  - couchdb_replication - the option ``finished`` marks target databases as finished. ``couchdb_info`` returns that marker
    in ``details``.
  - If ``fleet_package`` names a repository that also has the installed revision, that package is the rollback package, in
    place of a rebuilt and unsigned one.
  - After Ctrl-C, the playbooks print the next step.
  - The new variable ``fleet_rollback_version`` names the version to which a rollback returns.
  - An upgrade writes the file ``awaited-PRODUCT`` in the state directory of nodes with an earlier upgrade, also if it postpones
    them, or if they are cluster members outside ``--limit``. A rollback then knows of a rollout whose nodes it cannot reach.
  - The finding ``passwords-short`` says that it could not check the named users, and how to check one.
  - influxdb - an upgrade within 2.x gives a server without a configuration file a ``config.toml`` with only a comment, so
    that no later package update changes its directories.
  - influxdb_metadata - returns ``incompatible``, the differences that change what clients get.
release_summary: A repeated rollback, restore or migration changes nothing, and a run that knows of a harm stops instead of
  warning. Each harm of a restore has its own blocker. Without TLS, passwords travel through SSH. The collection is tested
  on Python 3.15. If you have rebuilt a CouchDB member with 0.7.0, check it as the porting guide describes.
security_fixes:
  - API modules - without TLS, tasks with ``become`` or ``async`` reach an inventory host through SSH too, as do ``influxdb_legacy_info``,
    ``influxdb_shard_space`` and ``influxdb_shard_space_info`` on the controller. They sent the password in plain text.
