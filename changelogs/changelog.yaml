---
ancestor: null
releases:
  0.1.0:
    changes:
      release_summary: The first release. It upgrades fleets of InfluxDB OSS, InfluxDB Enterprise, Apache CouchDB and Cloudant
        Local, migrates them into clusters, verifies their data, and rolls back a failed node where the product allows it.
        InfluxDB Enterprise and Cloudant Local were not tested on the vendors' software.
    release_date: '2026-12-25'
  0.2.0:
    changes:
      breaking_changes:
        - A rollback keeps the settings made since the upgrade. Those that the old version cannot read stop the plan.
        - Wider access, such as a newly opened port, needs its ``access-*`` finding in ``fleet_accept``.
        - Preflight has new blockers, and refuses InfluxDB 1.7.3 and 1.7.5 as targets.
        - Timeouts count from the last sign of progress. A module's ``limit`` or ``timeout``, if set, still limits the total
          time.
        - influxdb - an upgrade edits only the lines of the configuration that must change. ``influxdb_config_method=merge``
          gives the former behavior.
        - '``shared_secret`` and ``influxdb_enterprise_shared_secret`` are the meta nodes'' ``shared-secret``, not their ``internal-shared-secret``.'
        - influxdb_migrate_data, influxdb_shard_space - series that 0.8 would skip need ``skip_unmigratable``, and a space
          that hides all data of another needs ``force``.
      bugfixes:
        - An interrupted change is resumed and verified. Repeating a killed InfluxDB rollback no longer undoes a second upgrade.
        - influxdb_legacy - acknowledged writes are no longer lost at the stop of 0.7, or when removing the old shards fails.
        - influxdb - a rollback across 1.11 no longer leaves a shard closed because a field has two types.
        - InfluxDB cluster modules - refuse to lose the meta majority, or to rely on a replica whose files are deleted.
        - cloudant_db - passwords that were set under 3.4 or 3.5 work after a rollback to 3.3. ``vm.args`` and ``local.d``
          are kept.
        - cloudant_to_new_cluster - databases named ``*/_replicator`` are no longer copied, which ran their jobs in both clusters.
        - Support inline ``!vault`` passwords, a strict umask, and ``noexec`` mounts.
      deprecated_features:
        - The filters, the entry points ``wish`` and ``ask``, and six facts are deprecated, and keep working. ``docs/porting.md``
          lists the replacements.
      major_changes:
        - The playbook ``influxdb`` upgrades 2.x, and converts 1.7 or later to 2.x.
        - Settings, ports, TLS, access and background work are compared before and after a change. An unexpected difference
          fails the node.
        - influxdb - the new version is first tried on a clone of the data (``influxdb_trial``).
      minor_changes:
        - Support InfluxDB 1.13, ansible-core 2.22, package signatures (``signing_key``), and new package revisions of the
          running version.
        - '``fleet_workers`` and ``fleet_bandwidth`` limit the load of InfluxDB''s verification.'
        - influxdb_to_enterprise - send cold shards as files, restore backups into Enterprise, and join secured clusters.
        - InfluxDB clusters - an upgrade compares the replicas, and a rebalance restores lost shards.
        - If the old version does not start in a requested rollback, the node returns to the newer one where its path allows.
        - couchdb_compare - compare validation, filter and update functions, in a temporary database on each server.
      release_summary: Adds InfluxDB 2, and compares the service as well as the data. After updating, run with ``--check``
        to find the nodes that the security fixes concern.
      security_fixes:
        - A rollback undid later edits of the configuration, which could turn authentication off. ``config-reverted`` names
          the affected InfluxDB nodes.
        - cloudant_db - settings made through the API could be deleted or turned into administrators. ``administrator-stray``,
          ``settings-lost`` and ``settings-misplaced`` name the affected nodes.
        - influxdb - restoring a snapshot, or the metadata of 0.10 or 0.11, silently restored revoked privileges. The plan
          now stops.
        - influxdb_to_enterprise - a cluster's user silently gained the grants of the server's user of the same name (``user-exists``).
          The rollback of a join could turn authentication off.
        - The node's rules for package signatures now apply.
        - Root no longer follows a symbolic link of the service's user to another user's files (``link-unsafe``).
    release_date: '2026-12-28'
  0.3.0:
    changes:
      bugfixes:
        - influxdb_transfer, influxdb_compare - values outside their shard's time range were left out. Compare an earlier
          migration again if files were ever copied between the source's shards.
        - influxdb2 - a conversion carries over or names every customized setting. If 0.2.0 converted a server with ``ping-auth-enabled``,
          set ``metrics-disabled``.
        - influxdb2 - a rollback keeps replication queues.
        - The example hooks no longer resume Puppet while it pins another version. Update your copies.
        - cloudant_db - a run stops if it would drop settings in ``default.ini``, or if the installed version cannot read
          the data.
        - Symbolic links at a package's paths, such as ``/opt/couchdb/data``, survive a change.
        - A run waits for the package manager before it stops a node, and keeps watchdogs from starting the service.
        - The reported downtime includes maintenance mode, drains and failed attempts.
      minor_changes:
        - Upgrade InfluxDB and CouchDB in Docker and Podman containers (``fleet_package.image``).
        - Add the playbooks ``couchdb``, ``couchdb_to_new_cluster`` and ``haproxy``.
        - The plan names the clients that would break, and the tools that could undo the upgrade.
        - Add ``fleet_hold`` to hold the package, ``fleet_hook_preflight`` for your own checks, and ``influxdb_trial_queries``
          for your own queries.
        - status - show changes from outside, and whether a restart is at risk. ``fleet_status_strict=true`` fails such a
          node.
        - A playbook fails instead of doing nothing because of tags, ``--start-at-task`` or an empty host selection. So does
          a role outside its playbook.
        - influxdb - the trial counts values only in small or suspect shards, unless you set ``influxdb_trial_full_census=true``.
        - influxdb2 - after a conversion, 1.x refuses to start on its stale data. Nodes that 0.2.0 converted lack this guard.
      release_summary: Adds containers, client checks, and support for hosts under configuration management.
    release_date: '2026-12-29'
  0.4.0:
    changes:
      breaking_changes:
        - A check that lacks its evidence can now stop the run, as with ``clients-unchecked``. Clients and containers are
          checked more strictly too. See ``docs/porting.md``.
      bugfixes:
        - influxdb - refuse the members of a 0.11 cluster, which were split into standalone servers. Roll back any that were
          upgraded.
        - A missing baseline or snapshot, or an empty response, no longer counts as verified.
        - influxdb, influxdb2 - a deleted measurement's fields no longer return at the restart.
        - influxdb_enterprise - refuse a node that would not rejoin because it lacks ``client.json`` or ``raft.db``.
        - influxdb_to_enterprise - blocks of a damaged TSM file no longer reach the cluster.
        - The backup includes a configuration file or meta directory that is a symbolic link.
        - Containers - support docker-compose 1, and refuse an image that keeps its data elsewhere. A rollback no longer writes
          a moving tag.
        - A false ``when`` on ``import_playbook`` skips the playbook instead of failing.
        - With a JSON callback, the plan, progress and verdict go to standard error.
      minor_changes:
        - InfluxDB and CouchDB get the same reads before and after a change. A different result fails the node (``answers-differ``).
        - Reports list what a run could not check under "Not checked".
        - influxdb, influxdb2 - backfill the tasks and continuous queries that a restart has skipped, unless ``influxdb_catch_up=false``.
          A task that the new version breaks stops the upgrade.
        - influxdb - the trial also tests resource limits, continuous queries, subscriptions and logins. Shards with many
          series can be queried by sample.
        - influxdb - an upgrade turns off limits that the old version lacks, such as ``max-values-per-tag``.
        - Containers - compare settings, addresses and health checks, and install another image of the running version. ``fleet_container_variables``
          supplies a start script's variables.
        - The modules for HTTP APIs accept ``hostname``, ``login_host``, ``login_user``, ``login_username`` and ``login_password``.
        - influxdb_hinted_handoff_info - ``enabled`` is null if the node does not report the setting.
      release_summary: Compares what clients are served, and reports the checks that lacked their evidence.
      security_fixes:
        - The password in a subscription's URL was in module results and facts, and so in AWX's events, ARA and JUnit files.
          If you store those, change the password.
        - '``display_args_to_stdout`` no longer shows the passwords of CouchDB''s maintenance mode, of migrations and of InfluxDB
          0.7.'
        - '``-vvv`` no longer prints InfluxDB''s configuration file in base64.'
    release_date: '2026-12-31'
  0.5.0:
    changes:
      breaking_changes:
        - A run stops once at least two nodes have failed and they outnumber those that have succeeded. ``fleet_max_failures``
          sets another budget.
        - An upgraded node that crashes or stops responding gets the status ``relapsed``. It stops the rollout, also in later
          runs.
        - A saved plan accepts only the blockers that it showed. If an older plan accepted a blocker about several retention
          policies, save it again.
        - A saved plan is refused after an edit of a hook's file. Plans of earlier releases compare only the file names.
        - influxdb_legacy - once the new version serves clients, a failed hook or verification no longer causes a rollback,
          which discarded their writes.
        - With ``fleet_deadline``, nodes are staged wave by wave, and a run that has no time for any node fails.
        - influxdb, influxdb2 - only missing values of plain downsampling are backfilled. Other skipped work is listed in
          the report.
        - cloudant_db - a single CouchDB no longer enters maintenance mode, where it refused valid logins. It is verified
          while it serves, and stopped if it gives wrong answers or wider access. A member that reaches no peer is stopped
          too.
      bugfixes:
        - Reports show a service change of an unknown status as a difference, instead of failing.
        - The InfluxDB backfill no longer replaces stored values, or computes them from partly expired data.
        - InfluxDB's verification no longer misses a loss because of a missing ``/var/tmp``, incomplete statistics, a slow
          data node or a name that begins with a dot.
        - A report no longer calls data with accepted damage verified.
        - A run renews its locks, and leaves a node alone if it has lost that node's lock.
        - Units that systemd stops together with the database are started again.
        - A failed ``after_node`` hook no longer takes a node of Cloudant Local out of service.
        - A shard that expires during the run no longer fails a backup or a conversion.
        - Unknown settings of InfluxDB 1.13 are kept.
        - A private CA without ``keyUsage`` works on Python 3.13 and later.
        - Fix several false warnings about clients.
        - cleanup - the metadata files that a rollback within InfluxDB 2 replaced are removed only with ``cleanup_remove_newer_data``.
        - status - a node whose installed version is unknown is no longer called consistent, or safe to restart.
        - A hook file that cannot be read refuses the run before any node changes.
        - report.md labels the result as report.html does, so a run with affected clients has no check mark.
        - In check mode, the console no longer refers to a report, because none is written.
      minor_changes:
        - '``fleet_waves`` sets growing waves that continue across runs.'
        - '``fleet_skip_refused`` leaves out refused hosts, and ``--limit`` runs a part of a saved plan.'
        - '``fleet_rollback_run`` undoes one run.'
        - '``fleet_accept`` takes ``ID@HOST``, and ``fleet_package`` takes a package for each architecture.'
        - Reports have an ``outcome``, and are written before each wave. Above 20 nodes, the readable reports group similar
          nodes.
        - '``report.md`` lists the service''s changes and the run''s outcome.'
        - Plans list the side effects of rollbacks and backfills. General differences between two versions are now release
          notes instead of warnings.
        - The new findings ``replication-expires``, ``peruser-stalls`` and ``ready-probe`` can stop a run.
        - InfluxDB - a run also stops for a logged query that the new version cannot parse, a tag that 2.x refuses, an API
          that requires client certificates, or the loss of a FIPS build.
        - influxdb2 - the server is stopped with SIGINT, so that it saves its field index.
        - Servers with thousands of databases or measurements need far fewer requests.
        - cloudant_sync - the progress line names a lagging replica while the backlog does not shrink.
      release_summary: A rollout can span several runs, and stops when nodes fail. If you upgraded InfluxDB with 0.4.0, check
        its backfilled values as ``docs/porting.md`` describes.
    release_date: '2027-01-02'
  0.6.0:
    changes:
      breaking_changes:
        - By default, one node of each product goes first, and its failure stops the upgrade. So does a failure in the first
          of growing ``fleet_waves``. Set ``fleet_canary=0`` for the former behavior. Saved plans keep their waves.
        - Each product and target version has its own ``fleet_canary`` nodes, and its own progress in ``fleet_waves``.
        - Without ``fleet_max_failures``, a run stops once at least two nodes, and the majority, have failed in its latest
          wave or waves.
      bugfixes:
        - CouchDB - preflight refuses a rolling upgrade whose new Erlang cannot connect to the old. It left the first member
          stopped.
        - couchdb_maintenance, cloudant_maintenance - refuse ``enabled`` beside a frozen member, and return a node to service
          if they fail.
        - influxdb_cluster_restore - needs no ``anti-entropy-unchecked`` before Enterprise 1.3.
        - Before ansible-core 2.19, a lookup in the connection variables of a peer or delegate no longer sees the variables
          of another host.
        - A node that is lost in its last hooks no longer counts as a success, which let the next member of its cluster be
          drained too.
        - '``fleet_direction`` is defined in every hook of an upgrade.'
        - InfluxDB - the trial could crash a live 1.8. Continuous queries and ``influxdb_trial_queries`` run only on clones,
          and a slow one refuses no node.
        - InfluxDB - the trial's counts and the backfill could crash 1.8 too. They now read one measurement at a time.
        - InfluxDB - checks, verification and migration read a wide measurement in parts. One query could take gigabytes of
          the live server's memory.
        - InfluxDB - the report names the range of data that a continuous query has missed, instead of the times of its runs.
        - InfluxDB - neither a flush of the cache nor an unrelated task or query that is not understood prevents a backfill.
        - InfluxDB - sizes keep their value in a conversion, a rollback and a join, even if the next version reads units differently.
        - InfluxDB - a silent OpenTSDB sender is named, and those that use HTTP are detected.
        - InfluxDB 0.7 and 0.8 - future points, and columns with a dot in their name, are read in smaller responses.
        - InfluxDB 0.7 and 0.8 - in a cluster, a series with a slash in its name, or a column whose name needs quotes, failed
          the checks with "Cannot find user".
        - InfluxDB 1.4 - the backfill overlooked a continuous query whose only condition is on the time.
        - InfluxDB 2 - a slow reader or scraper delays the stop by about 3 seconds instead of 30, unless a deletion is unsaved.
          The plan then says so.
        - InfluxDB 2 - dry runs of tasks use an empty test server. A server counts as started only once ``/ping`` says so.
        - CouchDB - checks no longer make the server hold all shard maps in memory or, with ``buffer_response``, a whole view
          or database.
        - CouchDB - ``couchdb_views`` and ``couchdb_compare`` wait for a slow view without piling up queries and builds.
        - CouchDB - a read whose response times out midway is no longer repeated.
        - CouchDB - ``cleanup`` and ``status`` name the file that keeps the weak password hashing, and say when to delete
          it.
        - CouchDB - the plan says that Apache's rpm replaces and restarts Nouveau, and the run waits a minute longer for it.
        - A package from a repository gets the same preflight checks as a file. CouchDB lost edits of ``default.ini`` with
          only a warning.
        - When apt, dnf, yum or zypper cannot list or download a package, the finding quotes its error. One that stalls is
          stopped after five minutes.
        - A rollback package is rebuilt although a mount hides a packaged file in the data or log directory, such as ``.gitkeep``.
        - With the coreutils of Ubuntu 26.04, a file that the service reads through a supplementary group no longer counts
          as unreadable.
        - The error for a node whose Python is too old names an ansible-core that supports it.
        - The list for configuration management names every changed setting, a kept unit, removed packages and a container's
          InfluxDB configuration.
        - With certificate validation off, Ansible no longer warns of data on stderr.
        - The soak time prints a line each minute, so that a job's idle timeout does not end it.
        - A null ``fleet_wave_limit``, or a blank ``fleet_waves``, no longer lifts the limit of ten nodes in a wave.
        - A host that freezes counts as unreachable within ``fleet_reconnect_timeout``, instead of holding the run forever.
          The playbooks now use SSH keepalives, unless you set ``ServerAliveInterval``.
        - The InfluxDB trial of a canceled run can no longer prevent or remove the trial of a prompt retry.
        - A run warns if it cannot keep the previous report.
        - A host that was set up with the target version no longer counts as a finished canary.
        - Interrupted nodes are resumed before others start. The plan also names those whose data is still to be verified.
        - A retry or a later run continues the soak time, and watches the canaries of earlier runs.
        - '``fleet_rollback_run`` also undoes an interrupted upgrade that the named run has verified and reported as done.'
        - A query that has failed in the trial is still reported if a later one ends the trial.
        - cloudant_sync, cloudant_security_sync, cloudant_copies_info, cloudant_db - one unanswered request to a member that
          is up no longer leaves a node in maintenance mode. It is repeated for 90 seconds.
        - The error of a CouchDB that does not start quotes the cause from its log, and not only the heading above it.
        - One request that times out no longer fails the comparison of the service after a change.
        - cloudant_sync, cloudant_db - the catch-up ends under steady writes on a slow cluster. Pending replication jobs no
          longer delay it.
        - cloudant_db - a CouchDB member also receives the writes that it missed during its catch-up before it returns to
          the load balancers.
        - influxdb_hinted_handoff_info - with ``node_id``, writes that are queued for another data node no longer prolong
          the wait.
        - CouchDB members, InfluxDB data nodes and HAProxy balancers stay in rotation while the run waits for the package
          manager, and while it checks and uncompresses the package.
        - influxdb_shard_space - no longer hides the points of existing series without ``force``.
        - influxdb_migrate_data - no longer succeeds if shard spaces expire or hide old points, or starts with too little
          disk space, unless the new option ``force`` is set. Leaving out points with future times needs ``skip_unmigratable``.
        - influxdb_migrate_data - warns if no shard space matches every series.
        - influxdb_migrate_data, influxdb_legacy_info - a delegated task says that it must run on the server's host.
        - influxdb_migrate_data - also waits for the migrated points to be written if the migration ends between two polls.
        - influxdb_cluster_member, influxdb_cluster_shard - recognize a member by its IP address or another name. ``state=absent``
          now acts on its IP address, and refuses an unlisted name.
        - InfluxDB cluster - a future-dated point in a truncated shard no longer counts as a difference between the replicas
          of the new shard.
        - influxdb_cluster_member - refuses a join across machines while a node calls itself localhost.
        - InfluxDB cluster and maintenance modules - a failure after a change, or after a request without a response, reports
          ``changed``.
        - The example playbooks for InfluxDB 0.7 and 0.11 no longer stop the server if their package or configuration is missing.
        - The modules' examples no longer use variables that nothing sets. They read passwords from the environment.
        - A saved plan that accepted the loss of a few points no longer approves that of millions. The number may grow tenfold,
          or to 1,000.
        - A newly saved plan approves a blocker by all of its databases, shards or clients, including those that its message
          only counts.
        - influxdb_metastore_restore - no longer reports success for a backup of 1.x that it did not restore, and warns about
          a missing backup.
        - influxdb_metastore_restore - refuses to migrate a cluster member or a server with b1 or bz1 shards, which hid data.
        - influxdb_metastore_restore - a command such as ``influxd backup`` on the host no longer counts as a running server.
        - influxdb_metastore_restore - a killed migration is no longer undone once the new version has changed the metastore.
      minor_changes:
        - A run makes about half as many module calls, and needs fewer SSH commands for each. A rebuilt .deb is no longer
          compressed.
        - With ``fleet_backup_dir``, an upgrade of InfluxDB or CouchDB first writes and proves a full backup. Plans and reports
          have ``full_backup``.
        - The playbook ``backup`` writes one without an upgrade, and ``restore`` returns hosts to it, also in containers.
        - An upgrade across CouchDB 2.3 or 3.0 takes a full backup by default if there is room.
        - influxdb_metastore_backup - saves a deleted metastore from the running server.
        - If a server stops or restarts while a run only inspects it, the result says so first (``server-interrupted``).
        - The plan of a conversion to InfluxDB 2 names the replacement of ``influxd backup``.
        - Between InfluxDB 0.x and 1.x, the plan names the clients that depend on the name of a new database's policy, or
          that send ``IF NOT EXISTS``.
        - A client that wrote only once before the change is listed only in the report. Under "Not checked", equal clients
          are counted.
        - A run prints its id first, and keeps the last 30 reports in ``earlier`` below the report directory.
        - The pipelines for GitLab and GitHub are files in ``docs/examples/pipelines``. Copy them again.
        - A slow or frozen node no longer delays the rollback or the return to service of other clusters' nodes.
        - A wave changes at most ``forks`` nodes at a time, and at most five, so that a node's time at risk does not grow
          with its wave.
        - The console, the report and ``status`` name the nodes that an interrupted run may leave out of service, with the
          command that returns them.
        - On another controller, ``recover`` takes over the nodes that a dead run was changing after one minute, without ``fleet_break_lock``.
          It postpones nodes that another run has only locked.
        - The example pipelines have a job that recovers after a cancel.
        - Pending hooks count as unfinished in ``status``.
        - '``node-relapsed:TIME@HOST`` in ``fleet_accept`` accepts only the crashes until that time. The verdict names a crash
          that has not stopped the run.'
        - If an upgraded node keeps rejecting clients that the plan did not name, no further wave or run starts (``clients-rejected``).
        - A host that is ahead of the target keeps its version with a warning, and no longer refuses the other hosts.
        - influxdb_migrate_data - supports ``--diff``.
        - InfluxDB cluster modules - ``meta_nodes`` takes ``HOST`` and ``HOST:PORT``, and a meta node needs no Python libraries
          to run them.
        - influxdb_cluster_member - supports ``--diff``, and warns of a joining node that lacks the cluster's authentication.
        - couchdb_maintenance, cloudant_maintenance - warn if another member is out of service, or shard ranges lose their
          last serving replica. ``observers`` takes ``HOST`` and ``HOST:PORT``.
        - The action groups ``couchdb`` and ``influxdb_cluster`` set one login for a product's modules with ``module_defaults``.
        - Each role's README lists its tasks in order, and says which of them does each step of the vendor's procedure.
        - The blocker of a preflight hook can list ``subjects``. A saved plan then approves it by those names, whatever its
          message.
        - In ``report.json``, findings have ``kind``, ``subjects`` and ``amount``, and nodes have ``reason_kind``. A plan
          lists its ``release_notes``, in place of a prefix in ``notes``.
        - A module's error that has a remedy is also returned in ``msg_parts``, as ``problem``, ``expected`` and ``remedy``.
        - influxdb_metastore_backup - ``any_version`` backs up the metastore of 0.12 to 1.x. Supports ``--diff``.
        - influxdb_metastore_restore - restores a lost metastore, accepts the backups of ``influxd backup``, and supports
          ``--diff``.
        - influxdb_metastore_restore - ``force`` replaces a live metastore of 1.x, and keeps the old one. Losing a shard also
          needs ``drop_shards``.
      release_summary: Full backups can be written, proved and restored. Checks no longer run users' queries on a live server.
        A rollout survives slow hosts, frozen hosts and canceled jobs. Read the porting guide.
      security_fixes:
        - Wider access fails the node even if it looks like an edit during the run. A package's start script could turn off
          authentication.
    release_date: '2027-01-04'
  0.7.0:
    changes:
      breaking_changes:
        - A full backup checks the server's data. The files of a damaged server, or of a backup that fails its trial, are
          saved, but the run fails unless ``fleet_accept`` has the finding, usually ``data-damaged``. The manifest records
          the cause.
        - An upgrade that relies on an earlier full backup stops with the blocker ``full-backup`` if that one is more than
          a day old, unless the upgrade has already begun.
        - If a node's latest upgrade is already rolled back, ``influxdb_rollback_data=snapshot`` stops with the blocker ``snapshot-restore``.
          It restored the snapshot of the upgrade before, with only a warning.
      bugfixes:
        - With ``fleet_restore_keep=restored``, a CouchDB restore waits until the server's replications have caught up, and
          so does ``state=restarted`` of ``couchdb_replication``. They could end first. If the server had been down, the peers'
          deletions then took effect without a warning.
        - Repeating a cluster's rollback no longer takes the finished members back a further upgrade while the remaining ones
          are refused or unreachable.
        - After a failed rollback, the next steps no longer ask you to restore files that are not missing.
        - If a rollback fails on some nodes, the next steps say to leave out those that it has finished. Repeating it took
          them back a further upgrade.
        - If a rollback fails and the node returns to the new version, the next steps no longer say to assume that it is down.
        - The restore of a CouchDB cluster is refused before any change if its Erlang names do not lead to the selected machines.
          At new addresses, it left isolated members that accepted writes.
        - A restored file whose owner no longer exists goes to root, and not to another account that now has its id.
        - The playbook ``restore`` chooses the newest backup that is whole on every member, and names those that it passes
          over. A damaged one needs ``data-damaged`` in ``fleet_accept``.
        - A full backup is written even if the data's disk or the state directory is nearly full.
        - influxdb_data_check - finds a WAL segment that was emptied while the server runs.
        - A restore keeps a certificate that was renewed after the backup, and the links to it, which other services may share.
          It says if the restored server's certificate has expired.
        - A file that a NAS has added to a backup, such as ``.DS_Store``, causes a warning and no longer a refusal.
        - A backup of CouchDB includes the empty index directory of Nouveau or Clouseau, and a restore restarts their services.
        - A backup's ``manifest.json`` is refused by name if it exceeds 4 MiB or 32 levels of nesting, or is not a regular
          file. It could exhaust the node's memory, and stop the use of other backups.
        - Ansible's ``task_timeout`` no longer ends the copy of a full backup, or a restore whose server starts slowly.
        - A restore no longer leaves the package's ``/etc/default`` file on a server that had none at the backup. That of
          CouchDB binds epmd to loopback, which separated a cluster's members. This needs a new backup.
        - A restore on a new machine puts the service's user back into the groups through which it reads its files, such as
          ``ssl-cert``.
        - On a host with several products, ``rollback``, ``recover``, ``backup``, ``restore``, ``status`` and ``fleet`` no
          longer take the first one that is installed. ``rollback --limit couchdb`` rolled back InfluxDB, and ``backup`` left
          out CouchDB.
        - On such a host, ``cleanup`` leaves the rollback of a product that is not selected. The change of one server no longer
          hides that another one is unverified or has crashed, and a running database no longer hides that a cluster's member
          has stopped.
        - cloudant_lb - a single HAProxy without a virtual address is no longer refused for a keepalived that is installed
          but not used. A rollback with nothing to undo no longer asks to accept ``last-balancer``.
        - A resumed snapshot restore or rollback from InfluxDB 2 no longer deletes the data that it had moved aside if a server
          has started during the interruption. That server's files are kept too, in ``DIR.dbfleet-newer-N-2``. They are also
          kept when a full restore, a restore of the saved metadata, a shard conversion or a metastore migration is resumed.
        - A snapshot restore and a rollback from InfluxDB 2 work if a database or shard directory is a mount point. A mount
          that would make them, a full restore or an upgrade to InfluxDB 2 fail is refused before the stop.
        - InfluxDB 2 is no longer killed while its unit's ``ExecStop=`` drains it, or while a dependent unit stops. For all
          products, the reported downtime of an upgrade, rollback or restore no longer includes the time in which the stopping
          server still responds.
        - Dangling links, pipes and sockets in a configuration directory are no longer removed by an upgrade, a rollback or
          a restore, and no longer make an upgrade fail.
        - cloudant_db - ini files whose names begin with a dot are read, as CouchDB does. A dangling link among the ini files,
          such as an editor's lock in ``local.d``, would prevent the next start, and is now the blocker ``start-needs``.
        - Text that a login script, a logout script, sudo or PAM prints is no longer read as the output of a command. A warning
          such as ``unable to resolve host`` made a valid InfluxDB 1.x configuration ``config-unreadable``.
        - The playbooks no longer fail on ``localhost`` if ``group_vars/all`` has logins that are valid only for the nodes,
          if the inventory lists ``localhost`` without a local connection, or if it lists the controller as ``127.0.0.1``.
        - The roles' API modules run with the Python of Ansible if that has the libraries, whatever ``ansible_python_interpreter``
          the controller inherits.
        - Hosts outside the run whose variables cannot be read, as in another team's vault, no longer fail it. One that may
          be a member of a selected cluster is reported as ``peer-unhealthy``.
        - The ``status`` playbook reports a node with a wrong ``become`` password as unreachable, instead of leaving it out.
        - Tasks on a cluster's other members use that member's login, also if it is looked up by ``inventory_hostname``. They
          sent it the password of the task's own host, and failed with ``Incorrect sudo password``.
        - influxdb_rebalance playbook - lock the cluster's members. A rebalance and an upgrade, rollback, backup, restore
          or join of the same cluster no longer run at the same time, and a rebalance is refused while an upgrade is unfinished.
        - A trial, a transfer and its comparison end when their run loses the node's lock. The next run continues a transfer.
        - After a killed run, the next one reports the whole time in which a CouchDB member was in maintenance mode, an InfluxDB
          data node was drained, or InfluxDB 0.7 or 0.8 was closed to clients.
        - The report of a killed run lists every finished full backup.
        - The plan says on the console when an upgrade of InfluxDB 2 replaces the stored tokens with hashes.
        - A node that cannot be unlocked gets a warning in every playbook, and keeps its result.
      minor_changes:
        - restore - works on a machine with other names, other user ids and a newer system. ``fleet_backup_host`` names the
          host whose backup is restored, and ``fleet_package`` can take the place of a package that does not install there.
          The blocker lists the settings that name the old machine. A machine that runs another server is refused.
        - restore - on another machine, the blocker names the subscriptions, replications, scrapers and tasks that would contact
          others. ``fleet_restore_drill=true`` starts the copy with them held.
        - restore - a member of a CouchDB 3 cluster that is selected alone is rebuilt from its peers, which keep serving.
          ``cloudant_cluster_info`` has the option ``lost`` for that, and ``cloudant_security_sync`` has ``rebuilt``.
        - status - with ``fleet_backup_dir``, shows each server's newest whole backup and its age, also in ``status.json``.
          ``-v`` lists the others.
        - The manual has a walkthrough of backup and restore, and recipes to get one database back, to delete old backups,
          to move to new hardware, and to restore a CouchDB cluster at new addresses.
        - The checks of an InfluxDB with many shards are faster, and cost the live server much less CPU and memory, above
          all with tsi1 and InfluxDB 2. The samples of all shards share one budget, and the trial server looks up the other
          series in its index. This also applies to rollbacks, rehearsals and backups. The report's notes say what was sampled.
        - The manual starts with a page that says which command to run when something has gone wrong, and what it keeps and
          loses. Related pages are merged, so update your links to ``docs``.
        - A long step prints its status when it changes, and repeats it only after 30 seconds. The progress lines say ``version
          change`` in place of ``swap``.
        - influxdb_data_check - the option ``only`` limits a second check to what a trial has not passed.
        - influxdb_data_check - the option ``files_only`` checks a server that is down or refuses the login.
        - A full backup includes the small files that the server's settings name, such as CA certificates and collectd's ``typesdb``,
          and the directories of its logs. Its result and manifest name any such file that it lacks.
        - The manual has recipes to restore InfluxDB 1.x, 2.x and CouchDB by hand, also on an empty machine.
        - restore - the blocker names the restored InfluxDB data that retention will delete, and when. ``fleet_restore_keep=restored``
          lengthens those policies and buckets before the server starts.
        - restore - the blocker names the users, passwords, tokens and CouchDB admins that differ from the backup's, and authentication
          that the restore turns off. After the start, the inventory's credentials are tried once, and the result says how
          to regain access.
        - restore - names the CouchDB replications that a restore affects. ``fleet_restore_keep=newer`` catches up with the
          peers, and ``fleet_restore_keep=restored`` keeps the restored documents against their deletions. A backup records
          the replications.
        - couchdb_replication - ``state=restarted`` makes a server's jobs with a restored server start from the beginning.
        - The playbook ``restore`` undoes the last restore with ``fleet_backup_name=undo``, and the last two with ``undo-2``.
          It puts back the data, the configuration and the version, without the backup's storage. ``rollback`` names that
          command, and ``cleanup`` says when it ends the undo.
        - A restore keeps the package or image that it replaces, also on the members of a cluster and on a server that is
          down. It says beforehand if it cannot be undone.
        - The playbooks ``backup`` and ``restore`` end like an upgrade, with findings, a verdict, remedies and next steps.
          ``backup.json`` and ``restore.json`` have the fields ``findings`` and ``next_steps``.
        - The variable ``fleet_product`` chooses among the servers of a host. ``status`` and ``backup`` cover each of them.
          The new finding ``other-server`` names a server that a run leaves alone, and refuses a run that could mean either.
        - A container of InfluxDB and one of CouchDB can share an inventory name and a state directory. ``fleet_container``
          applies only to the product in the container that it names.
      release_summary: A backup checks that its server is whole. A restore says what retention, credentials and replication
        peers will do, and can be undone. It brings a server back on another machine, also as a drill, and rebuilds a lost
        CouchDB member from its peers. The playbooks work on hosts with several servers, with noisy logins, and in shared
        inventories. If a host runs both InfluxDB and CouchDB, check its backups as the porting guide describes.
    release_date: '2027-01-08'
