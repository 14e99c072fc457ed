---
release_summary: A rollout can span several runs, and stops when nodes fail. If you upgraded InfluxDB with 0.4.0, check its backfilled values as
  ``docs/porting.md`` describes.
breaking_changes:
  - A run stops once at least two nodes have failed and they outnumber those that have succeeded. ``fleet_max_failures`` sets another budget.
  - An upgraded node that crashes or stops responding gets the status ``relapsed``. It stops the rollout, also in later runs.
  - A saved plan accepts only the blockers that it showed. If an older plan accepted a blocker about several retention policies, save it again.
  - A saved plan is refused after an edit of a hook's file. Plans of earlier releases compare only the file names.
  - influxdb_legacy - once the new version serves clients, a failed hook or verification no longer causes a rollback, which discarded their writes.
  - With ``fleet_deadline``, nodes are staged wave by wave, and a run that has no time for any node fails.
  - influxdb, influxdb2 - only missing values of plain downsampling are backfilled. Other skipped work is listed in the report.
  - cloudant_db - a single CouchDB no longer enters maintenance mode, where it refused valid logins. It is verified while it serves, and stopped if it
    gives wrong answers or wider access. A member that reaches no peer is stopped too.
minor_changes:
  - "``fleet_waves`` sets growing waves that continue across runs."
  - "``fleet_skip_refused`` leaves out refused hosts, and ``--limit`` runs a part of a saved plan."
  - "``fleet_rollback_run`` undoes one run."
  - "``fleet_accept`` takes ``ID@HOST``, and ``fleet_package`` takes a package for each architecture."
  - Reports have an ``outcome``, and are written before each wave. Above 20 nodes, the readable reports group similar nodes.
  - "``report.md`` lists the service's changes and the run's outcome."
  - Plans list the side effects of rollbacks and backfills. General differences between two versions are now release notes instead of warnings.
  - The new findings ``replication-expires``, ``peruser-stalls`` and ``ready-probe`` can stop a run.
  - InfluxDB - a run also stops for a logged query that the new version cannot parse, a tag that 2.x refuses, an API that requires client
    certificates, or the loss of a FIPS build.
  - influxdb2 - the server is stopped with SIGINT, so that it saves its field index.
  - Servers with thousands of databases or measurements need far fewer requests.
  - cloudant_sync - the progress line names a lagging replica while the backlog does not shrink.
bugfixes:
  - Reports show a service change of an unknown status as a difference, instead of failing.
  - The InfluxDB backfill no longer replaces stored values, or computes them from partly expired data.
  - InfluxDB's verification no longer misses a loss because of a missing ``/var/tmp``, incomplete statistics, a slow data node or a name that begins
    with a dot.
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
