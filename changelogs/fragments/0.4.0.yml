---
release_summary: A verified node gives clients the same service, and a check without evidence never passes.
breaking_changes:
  - Runs that passed although a check lacked its evidence can now stop for a decision, such as ``clients-unchecked``. The porting guide lists them.
minor_changes:
  - InfluxDB 0.10 and later and CouchDB get the same reads before the stop and after the start. A node that answers differently fails with
    ``answers-differ``, and stays out of its load balancers.
  - Reports list what a run could not check under "Not checked", and as ``not_checked`` in ``report.json``.
  - influxdb, influxdb2 - make up the runs of continuous queries, tasks, checks and notification rules that a restart has skipped.
    ``influxdb_catch_up=false`` only lists them.
  - influxdb2 - a task that the target version breaks refuses the node or fails its verification, and ``status`` shows a task that has stopped working.
  - The InfluxDB trial has the service's resource limits, and tests continuous queries, subscriptions and the logins in use.
  - The plan names the clients of requests that the other version treats differently, such as batches with a bad line on InfluxDB 2, an unknown
    precision from InfluxDB 1.10, and ``/_replicate`` without a login from CouchDB 3.3.3. ``fleet_clients_read_time`` reads more of a large log.
  - influxdb - an upgrade sets the limits that the old version lacks to 0 (unlimited), such as ``max-values-per-tag`` and ``max-body-size``.
  - Conversions and migrations read back what they create, and compare it with the source.
  - influxdb_to_enterprise - checks the cluster port, and anti-entropy before a restore.
  - influxdb_enterprise - warns of the queries and deletes that can fail while the data nodes run different versions (``queries-interrupted``,
    ``deletes-interrupted``).
  - influxdb2 - a conversion names the clients whose ``DELETE`` would reach only the default retention policy (``clients-delete``). Its rollback warns that
    subscriptions get none of the points written under 2.x (``subscriptions-missed``).
  - cloudant_to_new_cluster - warns if session cookies, proxy tokens or JSON web tokens end with the switch (``sessions-end``).
  - The plan names a process that holds the lock of dpkg or rpm (``package-locked``).
  - influxdb_info - add ``members`` to ``gather``.
  - influxdb_hinted_handoff_info - ``enabled`` is null if the node does not report the setting.
  - "``make differential`` compares how two versions answer the same requests."
  - Containers - preflight names each difference between the running container and the one that its definition would create, and the variable behind it.
    ``fleet_container_variables`` supplies the variables of a start script.
  - Containers - the service comparison covers the container's settings (``container-changed``), its published addresses (``access-network``), whether it
    answers there and under its names (``clients-cut-off``), and its health check (``health-failed``), which also runs before the stop.
  - Containers - preflight warns of another variant of the image, an unhealthy container, and a host port or IP address that will change.
  - Containers - another image of the running version, such as ``couchdb:3.5.2.1``, is installed like a new revision of a package.
  - status - an unhealthy container is ``degraded``, and ``container_health`` has the engine's verdict.
  - The modules for HTTP APIs accept ``hostname``, ``login_host``, ``login_user``, ``login_username`` and ``login_password``.
  - influxdb_metastore_backup - warns if it takes no backup because the node runs 0.12 or later.
  - influxdb - preflight, the trial and the verification query a sample of a shard with many series, if the server reports all of them. With tsi1,
    the trial queries them all.
  - The collection no longer replaces Ansible's search for a module's imports, nor caches compiled modules on the nodes. A run takes a few seconds longer.
security_fixes:
  - The password in a subscription's URL was in module results and in the fact ``influxdb_node``, and so in the events of AWX, in ARA and in junit's XML.
    If you store those, change the password.
  - "``display_args_to_stdout`` no longer shows the passwords of CouchDB's maintenance mode, of migrations and of InfluxDB 0.7."
  - "``-vvv`` no longer prints InfluxDB's configuration file in base64."
bugfixes:
  - A false ``when`` on ``import_playbook`` skips the playbook instead of failing. A condition that differs between the hosts is refused.
  - With a JSON callback, the plan, progress and verdict go to standard error.
  - A very long word in a configuration file no longer stalls the run. Environment files have the same limit as configuration files, 4 MiB.
  - cleanup - remove the data of InfluxDB 1.x after a conversion also if the state directory's path contains ``~``.
  - cleanup - a refused cleanup no longer stops an abandoned trial.
  - influxdb - the check of a tag index no longer passes if the server lists or selects nothing. A tag named ``_name`` no longer causes ``data-unserved``.
  - influxdb, influxdb2 - the fields of a measurement that was deleted and written again no longer return at the restart, where they hid tags and
    newer fields, or caused ``trial-loss``.
  - influxdb, influxdb2 - an orphaned directory with the id of a shard no longer hides that shard from the data check.
  - influxdb - a rollback to 1.4 or earlier also moves aside the series file of a database whose name starts with a dot.
  - influxdb - one failed look no longer clears a damaged shard, a missing WAL segment, a wrong tag index, a value that is not served,
    a difference in the metadata, or a cluster's lost replica.
  - A CouchDB replication that has not started, and a container's health check that cannot be run, are listed as not checked.
  - influxdb - the configuration can be staged with ``-i`` or ``-s`` in ``become_flags``.
  - influxdb_to_enterprise - no block of a damaged TSM file reaches the cluster.
  - influxdb_enterprise - a series whose key is not UTF-8 is no longer reported as missing from a replica of another shard.
  - A byte that is not UTF-8 after a ``#`` in a TOML string is reported as invalid TOML instead of an internal error.
  - cloudant_db - skip only the ``sleep 5`` of CouchDB's ``postinst``, and no other wait of a package script.
  - Containers - refuse an unapplied change of a volume or network, and an image that keeps its data elsewhere.
  - Containers - no longer refuse projects of docker-compose 1, an ``.env`` that is also an ``env_file``, a broken inactive profile, lists of included
    files, options such as ``--read-only=True``, or one image in different stores. Root's ``podman login`` is found.
  - Containers - a rollback never writes a moving tag. A new container no longer relabels the running one's data, or keeps a random MAC address.
  - couchdb_replication - recreate a job that the replicator overlooks, instead of waiting until the limit.
  - influxdb - refuse the members of a 0.11 cluster, which were taken for standalone servers and split.
  - influxdb_enterprise - refuse a data node without a usable ``client.json``, and a meta node without ``raft.db``. A data node that serves no
    database stays drained.
  - A missing or damaged baseline, snapshot or record of a change, and an empty response, no longer count as verified. A vanished file, database or
    job no longer counts as somebody's edit.
  - A client that would break is no longer excused because it has been silent for hours, or because a similar client has a working login.
  - influxdb - the trial finds a lost overwrite in a shard whose WAL is empty, and deleted points that would return. A field named ``time`` no longer
    causes ``trial-surplus``.
  - influxdb - a run that verifies an interrupted change reports that change and its downtime.
  - status - a node whose inspection failed halfway no longer passes ``fleet_status_strict``.
  - The backup includes a configuration file or meta directory that is a symbolic link.
  - A rollback package is no longer rebuilt without files if dpkg has lost the package's file list.
  - A migration, a join and the upgrade of a data node refuse a server whose open shards are outside its configured directories. A migration or join also
    needs a decision if the server serves deleted files.
  - cloudant_db - the report of a rollback that restored the old version and then failed says so, and the downtime of ``recover`` includes the time since then.
  - cloudant_lb - a balancer whose statistics page fails can be rolled back.
