---
release_summary: >-
  Full backups can be written, proved and restored.
  Checks no longer run users' queries on a live server. A rollout survives slow hosts, frozen hosts and canceled jobs. Read the porting guide.
minor_changes:
  - A run makes about half as many module calls, and needs fewer SSH commands for each. A rebuilt .deb is no longer compressed.
  - With ``fleet_backup_dir``, an upgrade of InfluxDB or CouchDB first writes and proves a full backup. Plans and reports have ``full_backup``.
  - The playbook ``backup`` writes one without an upgrade, and ``restore`` returns hosts to it, also in containers.
  - An upgrade across CouchDB 2.3 or 3.0 takes a full backup by default if there is room.
  - influxdb_metastore_backup - saves a deleted metastore from the running server.
  - If a server stops or restarts while a run only inspects it, the result says so first (``server-interrupted``).
  - The plan of a conversion to InfluxDB 2 names the replacement of ``influxd backup``.
  - Between InfluxDB 0.x and 1.x, the plan names the clients that depend on the name of a new database's policy, or that send ``IF NOT EXISTS``.
  - A client that wrote only once before the change is listed only in the report. Under "Not checked", equal clients are counted.
  - A run prints its id first, and keeps the last 30 reports in ``earlier`` below the report directory.
  - The pipelines for GitLab and GitHub are files in ``docs/examples/pipelines``. Copy them again.
  - A slow or frozen node no longer delays the rollback or the return to service of other clusters' nodes.
  - A wave changes at most ``forks`` nodes at a time, and at most five, so that a node's time at risk does not grow with its wave.
  - The console, the report and ``status`` name the nodes that an interrupted run may leave out of service, with the command that returns them.
  - On another controller, ``recover`` takes over the nodes that a dead run was changing after one minute, without ``fleet_break_lock``.
    It postpones nodes that another run has only locked.
  - The example pipelines have a job that recovers after a cancel.
  - Pending hooks count as unfinished in ``status``.
  - "``node-relapsed:TIME@HOST`` in ``fleet_accept`` accepts only the crashes until that time. The verdict names a crash that has not stopped the run."
  - If an upgraded node keeps rejecting clients that the plan did not name, no further wave or run starts (``clients-rejected``).
  - A host that is ahead of the target keeps its version with a warning, and no longer refuses the other hosts.
  - influxdb_migrate_data - supports ``--diff``.
  - InfluxDB cluster modules - ``meta_nodes`` takes ``HOST`` and ``HOST:PORT``, and a meta node needs no Python libraries to run them.
  - influxdb_cluster_member - supports ``--diff``, and warns of a joining node that lacks the cluster's authentication.
  - couchdb_maintenance, cloudant_maintenance - warn if another member is out of service, or shard ranges lose their last serving replica.
    ``observers`` takes ``HOST`` and ``HOST:PORT``.
  - The action groups ``couchdb`` and ``influxdb_cluster`` set one login for a product's modules with ``module_defaults``.
  - Each role's README lists its tasks in order, and says which of them does each step of the vendor's procedure.
  - The blocker of a preflight hook can list ``subjects``. A saved plan then approves it by those names, whatever its message.
  - In ``report.json``, findings have ``kind``, ``subjects`` and ``amount``, and nodes have ``reason_kind``.
    A plan lists its ``release_notes``, in place of a prefix in ``notes``.
  - A module's error that has a remedy is also returned in ``msg_parts``, as ``problem``, ``expected`` and ``remedy``.
  - influxdb_metastore_backup - ``any_version`` backs up the metastore of 0.12 to 1.x. Supports ``--diff``.
  - influxdb_metastore_restore - restores a lost metastore, accepts the backups of ``influxd backup``, and supports ``--diff``.
  - influxdb_metastore_restore - ``force`` replaces a live metastore of 1.x, and keeps the old one. Losing a shard also needs ``drop_shards``.
security_fixes:
  - Wider access fails the node even if it looks like an edit during the run. A package's start script could turn off authentication.
bugfixes:
  - CouchDB - preflight refuses a rolling upgrade whose new Erlang cannot connect to the old. It left the first member stopped.
  - couchdb_maintenance, cloudant_maintenance - refuse ``enabled`` beside a frozen member, and return a node to service if they fail.
  - influxdb_cluster_restore - needs no ``anti-entropy-unchecked`` before Enterprise 1.3.
  - Before ansible-core 2.19, a lookup in the connection variables of a peer or delegate no longer sees the variables of another host.
  - A node that is lost in its last hooks no longer counts as a success, which let the next member of its cluster be drained too.
  - "``fleet_direction`` is defined in every hook of an upgrade."
  - InfluxDB - the trial could crash a live 1.8. Continuous queries and ``influxdb_trial_queries`` run only on clones, and a slow one refuses no node.
  - InfluxDB - the trial's counts and the backfill could crash 1.8 too. They now read one measurement at a time.
  - InfluxDB - checks, verification and migration read a wide measurement in parts. One query could take gigabytes of the live server's memory.
  - InfluxDB - the report names the range of data that a continuous query has missed, instead of the times of its runs.
  - InfluxDB - neither a flush of the cache nor an unrelated task or query that is not understood prevents a backfill.
  - InfluxDB - sizes keep their value in a conversion, a rollback and a join, even if the next version reads units differently.
  - InfluxDB - a silent OpenTSDB sender is named, and those that use HTTP are detected.
  - InfluxDB 0.7 and 0.8 - future points, and columns with a dot in their name, are read in smaller responses.
  - InfluxDB 0.7 and 0.8 - in a cluster, a series with a slash in its name, or a column whose name needs quotes, failed the checks with "Cannot find user".
  - InfluxDB 1.4 - the backfill overlooked a continuous query whose only condition is on the time.
  - InfluxDB 2 - a slow reader or scraper delays the stop by about 3 seconds instead of 30, unless a deletion is unsaved. The plan then says so.
  - InfluxDB 2 - dry runs of tasks use an empty test server. A server counts as started only once ``/ping`` says so.
  - CouchDB - checks no longer make the server hold all shard maps in memory or, with ``buffer_response``, a whole view or database.
  - CouchDB - ``couchdb_views`` and ``couchdb_compare`` wait for a slow view without piling up queries and builds.
  - CouchDB - a read whose response times out midway is no longer repeated.
  - CouchDB - ``cleanup`` and ``status`` name the file that keeps the weak password hashing, and say when to delete it.
  - CouchDB - the plan says that Apache's rpm replaces and restarts Nouveau, and the run waits a minute longer for it.
  - A package from a repository gets the same preflight checks as a file. CouchDB lost edits of ``default.ini`` with only a warning.
  - When apt, dnf, yum or zypper cannot list or download a package, the finding quotes its error. One that stalls is stopped after five minutes.
  - A rollback package is rebuilt although a mount hides a packaged file in the data or log directory, such as ``.gitkeep``.
  - With the coreutils of Ubuntu 26.04, a file that the service reads through a supplementary group no longer counts as unreadable.
  - The error for a node whose Python is too old names an ansible-core that supports it.
  - The list for configuration management names every changed setting, a kept unit, removed packages and a container's InfluxDB configuration.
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
  - "``fleet_rollback_run`` also undoes an interrupted upgrade that the named run has verified and reported as done."
  - A query that has failed in the trial is still reported if a later one ends the trial.
  - cloudant_sync, cloudant_security_sync, cloudant_copies_info, cloudant_db - one unanswered request to a member that is up no longer
    leaves a node in maintenance mode. It is repeated for 90 seconds.
  - The error of a CouchDB that does not start quotes the cause from its log, and not only the heading above it.
  - One request that times out no longer fails the comparison of the service after a change.
  - cloudant_sync, cloudant_db - the catch-up ends under steady writes on a slow cluster. Pending replication jobs no longer delay it.
  - cloudant_db - a CouchDB member also receives the writes that it missed during its catch-up before it returns to the load balancers.
  - influxdb_hinted_handoff_info - with ``node_id``, writes that are queued for another data node no longer prolong the wait.
  - CouchDB members, InfluxDB data nodes and HAProxy balancers stay in rotation while the run waits for the package manager, and while it checks and
    uncompresses the package.
  - influxdb_shard_space - no longer hides the points of existing series without ``force``.
  - influxdb_migrate_data - no longer succeeds if shard spaces expire or hide old points, or starts with too little disk space, unless the
    new option ``force`` is set. Leaving out points with future times needs ``skip_unmigratable``.
  - influxdb_migrate_data - warns if no shard space matches every series.
  - influxdb_migrate_data, influxdb_legacy_info - a delegated task says that it must run on the server's host.
  - influxdb_migrate_data - also waits for the migrated points to be written if the migration ends between two polls.
  - influxdb_cluster_member, influxdb_cluster_shard - recognize a member by its IP address or another name. ``state=absent`` now acts on
    its IP address, and refuses an unlisted name.
  - InfluxDB cluster - a future-dated point in a truncated shard no longer counts as a difference between the replicas of the new shard.
  - influxdb_cluster_member - refuses a join across machines while a node calls itself localhost.
  - InfluxDB cluster and maintenance modules - a failure after a change, or after a request without a response, reports ``changed``.
  - The example playbooks for InfluxDB 0.7 and 0.11 no longer stop the server if their package or configuration is missing.
  - The modules' examples no longer use variables that nothing sets. They read passwords from the environment.
  - A saved plan that accepted the loss of a few points no longer approves that of millions. The number may grow tenfold, or to 1,000.
  - A newly saved plan approves a blocker by all of its databases, shards or clients, including those that its message only counts.
  - influxdb_metastore_restore - no longer reports success for a backup of 1.x that it did not restore, and warns about a missing backup.
  - influxdb_metastore_restore - refuses to migrate a cluster member or a server with b1 or bz1 shards, which hid data.
  - influxdb_metastore_restore - a command such as ``influxd backup`` on the host no longer counts as a running server.
  - influxdb_metastore_restore - a killed migration is no longer undone once the new version has changed the metastore.
breaking_changes:
  - By default, one node of each product goes first, and its failure stops the upgrade. So does a failure in the first of growing
    ``fleet_waves``. Set ``fleet_canary=0`` for the former behavior. Saved plans keep their waves.
  - Each product and target version has its own ``fleet_canary`` nodes, and its own progress in ``fleet_waves``.
  - Without ``fleet_max_failures``, a run stops once at least two nodes, and the majority, have failed in its latest wave or waves.
