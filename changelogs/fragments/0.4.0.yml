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
bugfixes:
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
