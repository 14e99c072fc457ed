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
        - Wider access needs its ``access-*`` finding in ``fleet_accept``. This includes a rollback to a version that opens
          more ports, and a join that opens port 8088.
        - Preflight stops runs that 0.1.0 allowed, for example with ``snapshot-space``, ``jobs-stopped``, ``handoff-disabled``,
          ``shard-copy-lost``, ``license-expired``, ``series-names``, ``open-files`` or ``future-points``. InfluxDB 1.7.3
          and 1.7.5 are refused as targets.
        - The roles' timeouts, and the modules' default timeouts, count from the last sign of progress. A module's ``limit``
          or ``timeout``, if set, still limits the total time.
        - influxdb role - an upgrade edits only the lines of the configuration that must change. ``influxdb_config_method=merge``
          merges it into the package's file, as before.
        - InfluxDB cluster modules and roles - ``shared_secret`` and ``influxdb_enterprise_shared_secret`` are the meta nodes'
          ``shared-secret``, not their ``internal-shared-secret``.
        - influxdb_migrate_data, influxdb_shard_space - series that 0.8 would skip need ``skip_unmigratable``, and a space
          that hides all data of another needs ``force``.
      bugfixes:
        - Interrupted changes - a change that stopped between the restart and its verification is resumed and verified. Repeating
          a killed InfluxDB rollback no longer undoes the upgrade before it, and ``rollback`` accepts a node with ``swap-unfinished``.
        - Packages - no longer write to the databases of dpkg and rpm. Take a repository's newest revision, and use proxy
          variables for its download.
        - influxdb_metastore_backup - no longer refuses the backup of a recently started server that created ``_internal``
          after preflight.
        - A node is no longer held back behind a member of its ``fleet_cluster`` that an earlier run upgraded.
        - API requests use Ansible's Python also if the inventory lists ``localhost`` without an interpreter.
        - Ansible's ``task_timeout`` no longer interrupts a node's change or rollback.
        - cleanup role - with ``--limit``, two members that check the same peer no longer block each other.
        - Accept passwords that are encrypted inline (``!vault``) before ansible-core 2.19.
        - Work on hosts with a strict umask, a private ``TMPDIR``, or ``noexec`` on ``/tmp`` and ``/var``.
        - influxdb, influxdb_enterprise roles - replace an unedited unit with the new package's. The old one could start a
          script that was gone.
        - influxdb role - a rollback across 1.11 no longer leaves a shard unopened because a field has two types.
        - InfluxDB verification - data that was not served before a change no longer excuses the loss of other series, and
          queries no longer flood the log.
        - influxdb_legacy role - writes that 0.7 had acknowledged but not applied at its stop are no longer lost. A correct
          migration no longer fails in a cluster, or because of clients' errors.
        - influxdb_legacy role - a failure to remove or measure the old shards no longer rolls back a verified upgrade, which
          discarded the writes that 0.8 had acknowledged.
        - influxdb_legacy role - a cluster's upgrade resumes if only some members had finished their swap. A rollback or recovery
          no longer starts the old version while another member runs the new one.
        - influxdb_to_enterprise role - when ``influxdb_to_enterprise_wait`` expires, the run ends with the status ``waiting``
          instead of failing.
        - influxdb_legacy, cloudant_lb roles - an edit of the configuration during a change is no longer overwritten.
        - cloudant_lb role - a virtual address that does not fail back (``nopreempt``) is noted instead of failing the upgrade.
          A failover or a backend that times out is reported with its cause.
        - cloudant_lb, influxdb_enterprise roles - an automatic rollback after a failed verification or ``after_node`` hook
          first moves the clients to another node. A balancer returns to service if no peer takes over in a requested rollback.
        - InfluxDB cluster modules - refuse to remove the last meta node, to lose the meta majority, or to rely on a replica
          whose files are deleted.
        - InfluxDB modules - wait for a free query slot instead of failing at ``max-concurrent-queries``.
        - The lock of a killed rehearsal no longer keeps ``status``, ``recover``, ``rollback`` and ``fleet`` from recognizing
          the node's product.
        - influxdb_transfer, influxdb_compare - wait for hinted handoff instead of reporting its values as missing.
        - cloudant_db role - users who got a password under CouchDB 3.4 or 3.5 can log in after a rollback to 3.3. Package
          scripts no longer change ``vm.args`` or bind epmd to loopback, and a rollback keeps ``local.d``.
        - cloudant_db role - a failed start is explained from CouchDB's log file, which Apache's packages use instead of the
          journal.
        - cloudant_db role - a Cloudant Local node that a load balancer keeps using is returned to service, instead of staying
          in maintenance mode.
        - cloudant_to_new_cluster role - databases named ``*/_replicator`` are no longer copied, which ran their jobs in both
          clusters.
      deprecated_features:
        - The filters, the entry points ``wish`` and ``ask``, and six facts are deprecated, and keep working. ``docs/porting.md``
          lists the replacements.
      major_changes:
        - InfluxDB 2 - the playbook ``influxdb`` upgrades 2.x to a later 2.x, and converts 1.7 or later to 2.x, with verification
          and rollback. See ``docs/influxdb2.md``.
        - Every path compares settings, listening addresses, TLS, anonymous access, administrators, logins and background
          work before and after a change. A difference that no finding announced fails the node. See ``docs/service.md``.
        - influxdb role - an upgrade or requested rollback first starts the version on a clone of the data, and refuses the
          node on a loss (``trial-loss``). ``influxdb_trial`` forces or skips this.
        - Packages - roll out and roll back a new revision of the running version.
      minor_changes:
        - Support InfluxDB 1.13 and ansible-core 2.22.
        - The roles run fewer tasks, under new names, and need less time on the controller.
        - Packages - verify a file or URL with ``signing_key`` and ``signature``. Preflight reports pins and version locks
          (``package-pinned``).
        - The plan lists what the collection changes on each node (``footprint``), and estimates InfluxDB's duration and downtime
          (``estimate``).
        - InfluxDB verification - its cost follows files and series instead of values, and it resumes after an interruption.
          ``fleet_workers`` and ``fleet_bandwidth`` limit its load.
        - influxdb_to_enterprise role - cold shards go to InfluxDB Cluster as files, through the data nodes' cluster port.
          To work by value, set ``influxdb_to_enterprise_transfer`` and ``influxdb_to_enterprise_compare`` to ``values``.
        - influxdb_to_enterprise role - restore databases into InfluxDB Enterprise with ``influxdb_to_enterprise_influxd_ctl``
          (not tested on Enterprise), and join a secured cluster with ``influxdb_enterprise_internal_shared_secret``.
        - influxdb_enterprise, influxdb_rebalance roles - compare the replicas after a rolling change, and restore the shards
          that a data node has lost.
        - influxdb, influxdb_enterprise, cloudant_db roles - if the old version does not start in a requested rollback, the
          node returns to the newer one.
        - influxdb, influxdb_enterprise roles - disable the series file compaction only on nodes with tsi1 (``influxdb_compaction_guard``,
          ``influxdb_enterprise_compaction_guard``).
        - couchdb_compare - compare validation, filter and update functions (``functions``). This uses a temporary database
          on each server.
        - Modules - the metastore and shard space modules, ``influxdb_migrate_data`` and ``influxdb_cluster_member`` need
          fewer options or pass check mode before the upgrade. The reference marks new options, and lists the roles' internal
          modules separately.
      release_summary: 'Upgrades and rollbacks now compare the service as well as the data, and a rollback keeps the current
        settings. Saved plans, reports and state directories of 0.1.0 remain usable. After updating, run with ``--check``:
        preflight has new blockers, and names the nodes that the security fixes below concern.'
      security_fixes:
        - A rollback undid every edit of the configuration, unit and environment files since the upgrade, which could turn
          authentication off. ``config-reverted`` names the affected InfluxDB nodes.
        - cloudant_db role - settings made through CouchDB's API could be deleted or turned into server administrators. ``administrator-stray``,
          ``settings-lost`` and ``settings-misplaced`` name the affected nodes.
        - influxdb role - a rollback that restores a snapshot, or the metadata of 0.10 or 0.11, silently restored revoked
          privileges, and could leave no administrator. Its plan now stops.
        - influxdb_to_enterprise role - a user of the cluster no longer gains the grants of its namesake on the server unnoticed
          (``user-exists``). The rollback of a join keeps authentication that was enabled since.
        - Packages - apply ``gpgcheck``, ``localpkg_gpgcheck`` and rpm's signature rules. Only a package rebuilt on the node
          is exempt.
        - Root no longer follows a symbolic link of the service's user to another user's files (``link-unsafe``).
    release_date: '2026-12-28'
  0.3.0:
    changes:
      bugfixes:
        - The members of a cluster are found and checked if ``fleet_hosts`` selects hosts outside the playbook's group.
        - cloudant_db - CouchDB 3.5 without an Erlang node name is no longer sent a request that crashes its I/O queue.
        - influxdb - a server that runs as root is not refused because of the owners of its files.
        - The playbooks ``rollback``, ``recover`` and ``status`` no longer mistake a data node that was installed from an
          archive for InfluxDB 2.
        - A rollback of CouchDB no longer reports ``settings-unsupported`` for a setting that the old version reads, such
          as ``require_valid_user_except_for_up``.
        - On SUSE, a package from a repository is no longer refused because it is locked, or because it depends on ``shadow-utils``.
        - The preflight checks of CouchDB no longer leave ``erl_crash.dump`` on the node if ``weatherreport`` does not start.
        - cloudant_db - ``default-changed`` is a blocker if the upgrade would drop settings that were made in ``default.ini``.
        - influxdb2 - a rollback to 1.x names the primary user's replaced password and the other edits that it undoes.
        - influxdb2 - a conversion carries or names every customized setting. If 0.2.0 converted a server with ``ping-auth-enabled``,
          set ``metrics-disabled``.
        - influxdb2 - a conversion takes linear time with many users and databases, and large bolt files need less memory.
        - Reports - downtime includes maintenance mode, drains, cluster stops and failed swaps. A lower bound is shown as
          "at least".
        - cloudant_db - a version that was installed from outside, and hides the documents of a newer one, stops every run
          (``data-stranded``).
        - influxdb - a copy of ``meta.db`` that root owns no longer blocks an upgrade.
        - Test servers get the groups that the service's unit adds, such as one for a shared TLS key.
        - rollback - finishes the job if the old package was installed from outside. ``cleanup`` refuses such a node.
        - status - a node whose versions conflict is ``degraded``, and an answer from another process does not count.
        - The rollback package can come from the node's repositories.
        - A run waits for the package manager's lock before it drains or stops a node, and watchdogs cannot start the service
          during a swap.
        - Symbolic links at a package's paths, such as a redirected ``/opt/couchdb/data``, survive upgrades and rollbacks.
        - An automatic rollback needs no response from the new version, and one that was interrupted still compares the service.
        - cloudant_db - names CouchDB's authentication lockout, and leaves the last ini file with the same bytes.
        - The finding ``restart-differs`` names the settings, and ignores comments, lines that systemd ignores, and variables
          that a launcher extends.
        - The remedies for a shared TLS key and a replaced signing subkey work. A signature made before its key expired can
          be accepted.
        - The example hooks no longer resume Puppet while it pins another version. Update your copies.
        - influxdb2 - a rollback keeps replication queues, and a bolt file with a damaged meta page is read from the other
          page.
        - influxdb_transfer, influxdb_compare - values outside their shard's time range were neither sent nor compared. Compare
          an earlier migration again if files were ever copied between the source's shards.
      minor_changes:
        - InfluxDB 1.x, InfluxDB 2.x and CouchDB 3.x can be upgraded in Docker and Podman containers, with ``fleet_package.image``
          and ``fleet_container``.
        - The playbooks ``couchdb``, ``couchdb_to_new_cluster`` and ``haproxy`` use the groups ``couchdb``, ``couchdb_new``
          and ``haproxy``.
        - A playbook fails instead of doing nothing because of ``--tags``, ``--skip-tags``, ``--start-at-task`` or an empty
          host selection. So do a role and an entry point that are called outside their playbook.
        - cloudant_db - a single node is out of service only around its restart, whatever its number of databases.
        - cloudant_db - preflight names the clients that would break or be locked out. Search indexes and features are compared.
        - fleet - ``fleet_hook_preflight`` names a task file that can add findings, also in check mode.
        - fleet - a check or a refused run ends with the ``fleet_accept`` option for all nodes. The compact output gives one
          line to what every plan has.
        - Runs are faster, because the files of a module are parsed and compiled once, and fewer SSH commands are sent.
        - status - shows the installed and the running version, changes from outside, pending automatic updates, and whether
          a restart is at risk. ``fleet_status_strict=true`` fails an unhealthy or drifted node.
        - The plan names configuration management, automatic updates, pins and watchdogs. The result ends with what to change
          there.
        - fleet - ``fleet_hold=true`` holds the package after the run.
        - influxdb2 - after a conversion, 1.x refuses to start on its stale data. Nodes that 0.2.0 converted lack this guard.
        - The state directory has one record of changes, ``change.json``. The markers of earlier releases are moved into it.
        - The node tables of the reports have a service column.
        - The blocker ``start-needs`` names the files and addresses that a running service could not open again.
        - rollback - a single CouchDB node that is down can be rolled back with ``fleet_accept=verification-partial``.
        - influxdb - the trial counts values on the live server only in small shards and where it has a reason. ``influxdb_trial_full_census=true``
          counts all. It also finds deleted values that a restart brings back (``trial-surplus``), and runs on small disks.
        - influxdb - ``influxdb_trial_queries`` compares your own queries on both versions.
        - influxdb, influxdb2, influxdb_enterprise - the plan names the clients that an upgrade or rollback would break, and
          their new settings (``fleet_clients_period``). The result shows those that are rejected or have stopped writing.
          An unused input no longer blocks a conversion.
        - With ``-vvv``, a step prints each module call and the traceback of its error.
        - An untested ansible-core causes a warning. One that lacks what the collection needs, or cannot use a node's Python,
          is named before any change.
        - Requests carry the user agent ``dbfleet``.
        - InfluxDB - an error no longer hides the findings about the data, and ``--check`` tests the old version before a
          rollback. A conversion to 2.x and its rollback have an estimate, and ``start-prevented`` names the tasks with which
          2.x would not start.
      release_summary: Upgrades that last on hosts that configuration management or automatic updates also manage.
    release_date: '2026-12-29'
  0.4.0:
    changes:
      breaking_changes:
        - Runs that passed although a check lacked its evidence can now stop for a decision, such as ``clients-unchecked``.
          The porting guide lists them.
      bugfixes:
        - A false ``when`` on ``import_playbook`` skips the playbook instead of failing. A condition that differs between
          the hosts is refused.
        - With a JSON callback, the plan, progress and verdict go to standard error.
        - A very long word in a configuration file no longer stalls the run. Environment files have the same limit as configuration
          files, 4 MiB.
        - cleanup - remove the data of InfluxDB 1.x after a conversion also if the state directory's path contains ``~``.
        - cleanup - a refused cleanup no longer stops an abandoned trial.
        - influxdb - the check of a tag index no longer passes if the server lists or selects nothing. A tag named ``_name``
          no longer causes ``data-unserved``.
        - influxdb, influxdb2 - the fields of a measurement that was deleted and written again no longer return at the restart,
          where they hid tags and newer fields, or caused ``trial-loss``.
        - influxdb, influxdb2 - an orphaned directory with the id of a shard no longer hides that shard from the data check.
        - influxdb - a rollback to 1.4 or earlier also moves aside the series file of a database whose name starts with a
          dot.
        - influxdb - one failed look no longer clears a damaged shard, a missing WAL segment, a wrong tag index, a value that
          is not served, a difference in the metadata, or a cluster's lost replica.
        - A CouchDB replication that has not started, and a container's health check that cannot be run, are listed as not
          checked.
        - influxdb - the configuration can be staged with ``-i`` or ``-s`` in ``become_flags``.
        - influxdb_to_enterprise - no block of a damaged TSM file reaches the cluster.
        - influxdb_enterprise - a series whose key is not UTF-8 is no longer reported as missing from a replica of another
          shard.
        - A byte that is not UTF-8 after a ``#`` in a TOML string is reported as invalid TOML instead of an internal error.
        - cloudant_db - skip only the ``sleep 5`` of CouchDB's ``postinst``, and no other wait of a package script.
        - Containers - refuse an unapplied change of a volume or network, and an image that keeps its data elsewhere.
        - Containers - no longer refuse projects of docker-compose 1, an ``.env`` that is also an ``env_file``, a broken inactive
          profile, lists of included files, options such as ``--read-only=True``, or one image in different stores. Root's
          ``podman login`` is found.
        - Containers - a rollback never writes a moving tag. A new container no longer relabels the running one's data, or
          keeps a random MAC address.
        - couchdb_replication - recreate a job that the replicator overlooks, instead of waiting until the limit.
        - influxdb - refuse the members of a 0.11 cluster, which were taken for standalone servers and split.
        - influxdb_enterprise - refuse a data node without a usable ``client.json``, and a meta node without ``raft.db``.
          A data node that serves no database stays drained.
        - A missing or damaged baseline, snapshot or record of a change, and an empty response, no longer count as verified.
          A vanished file, database or job no longer counts as somebody's edit.
        - A client that would break is no longer excused because it has been silent for hours, or because a similar client
          has a working login.
        - influxdb - the trial finds a lost overwrite in a shard whose WAL is empty, and deleted points that would return.
          A field named ``time`` no longer causes ``trial-surplus``.
        - influxdb - a run that verifies an interrupted change reports that change and its downtime.
        - status - a node whose inspection failed halfway no longer passes ``fleet_status_strict``.
        - The backup includes a configuration file or meta directory that is a symbolic link.
        - A rollback package is no longer rebuilt without files if dpkg has lost the package's file list.
        - A migration, a join and the upgrade of a data node refuse a server whose open shards are outside its configured
          directories. A migration or join also needs a decision if the server serves deleted files.
        - cloudant_db - the report of a rollback that restored the old version and then failed says so, and the downtime of
          ``recover`` includes the time since then.
        - cloudant_lb - a balancer whose statistics page fails can be rolled back.
      minor_changes:
        - InfluxDB 0.10 and later and CouchDB get the same reads before the stop and after the start. A node that answers
          differently fails with ``answers-differ``, and stays out of its load balancers.
        - Reports list what a run could not check under "Not checked", and as ``not_checked`` in ``report.json``.
        - influxdb, influxdb2 - make up the runs of continuous queries, tasks, checks and notification rules that a restart
          has skipped. ``influxdb_catch_up=false`` only lists them.
        - influxdb2 - a task that the target version breaks refuses the node or fails its verification, and ``status`` shows
          a task that has stopped working.
        - The InfluxDB trial has the service's resource limits, and tests continuous queries, subscriptions and the logins
          in use.
        - The plan names the clients of requests that the other version treats differently, such as batches with a bad line
          on InfluxDB 2, an unknown precision from InfluxDB 1.10, and ``/_replicate`` without a login from CouchDB 3.3.3.
          ``fleet_clients_read_time`` reads more of a large log.
        - influxdb - an upgrade sets the limits that the old version lacks to 0 (unlimited), such as ``max-values-per-tag``
          and ``max-body-size``.
        - Conversions and migrations read back what they create, and compare it with the source.
        - influxdb_to_enterprise - checks the cluster port, and anti-entropy before a restore.
        - influxdb_enterprise - warns of the queries and deletes that can fail while the data nodes run different versions
          (``queries-interrupted``, ``deletes-interrupted``).
        - influxdb2 - a conversion names the clients whose ``DELETE`` would reach only the default retention policy (``clients-delete``).
          Its rollback warns that subscriptions get none of the points written under 2.x (``subscriptions-missed``).
        - cloudant_to_new_cluster - warns if session cookies, proxy tokens or JSON web tokens end with the switch (``sessions-end``).
        - The plan names a process that holds the lock of dpkg or rpm (``package-locked``).
        - influxdb_info - add ``members`` to ``gather``.
        - influxdb_hinted_handoff_info - ``enabled`` is null if the node does not report the setting.
        - '``make differential`` compares how two versions answer the same requests.'
        - Containers - preflight names each difference between the running container and the one that its definition would
          create, and the variable behind it. ``fleet_container_variables`` supplies the variables of a start script.
        - Containers - the service comparison covers the container's settings (``container-changed``), its published addresses
          (``access-network``), whether it answers there and under its names (``clients-cut-off``), and its health check (``health-failed``),
          which also runs before the stop.
        - Containers - preflight warns of another variant of the image, an unhealthy container, and a host port or IP address
          that will change.
        - Containers - another image of the running version, such as ``couchdb:3.5.2.1``, is installed like a new revision
          of a package.
        - status - an unhealthy container is ``degraded``, and ``container_health`` has the engine's verdict.
        - The modules for HTTP APIs accept ``hostname``, ``login_host``, ``login_user``, ``login_username`` and ``login_password``.
        - influxdb_metastore_backup - warns if it takes no backup because the node runs 0.12 or later.
        - influxdb - preflight, the trial and the verification query a sample of a shard with many series, if the server reports
          all of them. With tsi1, the trial queries them all.
        - The collection no longer replaces Ansible's search for a module's imports, nor caches compiled modules on the nodes.
          A run takes a few seconds longer.
      release_summary: A verified node gives clients the same service, and a check without evidence never passes.
      security_fixes:
        - The password in a subscription's URL was in module results and in the fact ``influxdb_node``, and so in the events
          of AWX, in ARA and in junit's XML. If you store those, change the password.
        - '``display_args_to_stdout`` no longer shows the passwords of CouchDB''s maintenance mode, of migrations and of InfluxDB
          0.7.'
        - '``-vvv`` no longer prints InfluxDB''s configuration file in base64.'
    release_date: '2026-12-31'
