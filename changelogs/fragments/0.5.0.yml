---
release_summary: A rollout stops itself and can span runs. A run intervenes less, and its plan lists what it writes.
breaking_changes:
  - influxdb, influxdb2 - only missing values of plain downsampling are backfilled. Checks, notifications, later steps of a chain and other work are listed.
  - cloudant_db - a single CouchDB no longer enters maintenance mode, where right passwords got 401. It is verified while it serves, and stopped if it
    gives wrong answers or widens access. A member that reaches no peer is stopped too.
  - A run stops once at least two nodes have failed and they outnumber those that have succeeded. ``fleet_max_failures`` sets another budget.
  - A changed node that crashes or stops answering is ``relapsed``. It holds the rollout, also in later runs (``node-relapsed``).
  - A saved plan accepts only the blockers that it showed.
  - With ``fleet_deadline``, nodes are staged wave by wave, and a run that has no time for any node fails.
minor_changes:
  - "``fleet_waves`` gives growing waves that continue across runs, and ``failed-before`` names a node's earlier failure."
  - "``fleet_skip_refused`` leaves out bad hosts, and a part of a saved plan can run."
  - "``fleet_rollback_run`` undoes one run."
  - "``fleet_accept`` takes ``ID@HOST``, and ``fleet_package`` a package for each architecture."
  - Reports have an ``outcome`` and are written before each wave. Large ones fold similar nodes, and the page filters by name and status.
  - Plans list the side effects of rollbacks and backfills.
  - influxdb2 - stop the server with SIGINT, so that it saves its own field index. No run edits a server's ``fields.idx``.
  - The reads before and after a change span InfluxDB's shards. On 2.x they include Flux, and buckets without a DBRP mapping.
  - influxdb2 - ``replication-expires`` names replications whose unsent writes the other version would discard.
  - influxdb2 - a conversion names measurements with a tag ``_field`` or ``_measurement``, and blocks if they are still written.
  - cloudant_db - ``peruser-stalls`` names deleted users that stop ``couch_peruser`` after a restart.
bugfixes:
  - The InfluxDB backfill no longer replaces stored values, or computes from expired points. The porting guide shows how to repair such values.
  - Units that systemd stops together with the database are started again.
  - A shard that expires or is dropped no longer fails a backup or a conversion.
  - A missing ``/var/tmp``, an incomplete ``SHOW STATS``, a briefly slow data node or a name that begins with a dot no longer hides a loss.
  - The check of tag indexes keeps to ``fleet_bandwidth``.
  - The service comparison waits for CouchDB's replications to start, and repeats a TLS handshake that was reset.
  - The collection's own requests in CouchDB's log no longer count as clients.
  - Locks no longer expire while their run lives. A run leaves a node alone if it has lost its lock, or if another run has changed it since the preflight.
  - An invalid variable no longer leaves the report of an earlier run, and Ansible's recap blames the hosts that failed.
  - A report no longer calls data with accepted damage verified.
  - An automatic rollback no longer keeps the unit of a repacked package whose checksums are outdated.
