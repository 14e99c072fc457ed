---
release_summary: A run intervenes less, and its plan lists what it writes.
breaking_changes:
  - influxdb, influxdb2 - only missing values of plain downsampling are backfilled. Checks, notifications, later steps of a chain and other work are listed.
  - cloudant_db - a single CouchDB no longer enters maintenance mode, where right passwords got 401. It is verified while it serves, and stopped if it
    gives wrong answers or widens access. A member that reaches no peer is stopped too.
minor_changes:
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
