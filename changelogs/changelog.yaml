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
