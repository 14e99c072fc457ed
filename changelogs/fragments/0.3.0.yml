---
release_summary: Upgrades that last on hosts that configuration management or automatic updates also manage.
minor_changes:
  - InfluxDB 1.x, InfluxDB 2.x and CouchDB 3.x can be upgraded in Docker and Podman containers, with ``fleet_package.image`` and ``fleet_container``.
  - The playbooks ``couchdb``, ``couchdb_to_new_cluster`` and ``haproxy`` use the groups ``couchdb``, ``couchdb_new`` and ``haproxy``.
  - A playbook fails instead of doing nothing because of ``--tags``, ``--skip-tags``, ``--start-at-task`` or an empty host selection. So do a role
    and an entry point that are called outside their playbook.
  - cloudant_db - a single node is out of service only around its restart, whatever its number of databases.
  - cloudant_db - preflight names the clients that would break or be locked out. Search indexes and features are compared.
  - fleet - ``fleet_hook_preflight`` names a task file that can add findings, also in check mode.
  - fleet - a check or a refused run ends with the ``fleet_accept`` option for all nodes. The compact output gives one line to what every plan has.
  - Runs are faster, because the files of a module are parsed and compiled once, and fewer SSH commands are sent.
  - status - shows the installed and the running version, changes from outside, pending automatic updates, and whether a restart is at risk.
    ``fleet_status_strict=true`` fails an unhealthy or drifted node.
  - The plan names configuration management, automatic updates, pins and watchdogs. The result ends with what to change there.
  - fleet - ``fleet_hold=true`` holds the package after the run.
  - influxdb2 - after a conversion, 1.x refuses to start on its stale data. Nodes that 0.2.0 converted lack this guard.
  - The state directory has one record of changes, ``change.json``. The markers of earlier releases are moved into it.
  - The node tables of the reports have a service column.
  - The blocker ``start-needs`` names the files and addresses that a running service could not open again.
  - rollback - a single CouchDB node that is down can be rolled back with ``fleet_accept=verification-partial``.
  - influxdb - the trial counts values on the live server only in small shards and where it has a reason. ``influxdb_trial_full_census=true``
    counts all. It also finds deleted values that a restart brings back (``trial-surplus``), and runs on small disks.
  - influxdb - ``influxdb_trial_queries`` compares your own queries on both versions.
  - influxdb, influxdb2, influxdb_enterprise - the plan names the clients that an upgrade or rollback would break, and their new settings
    (``fleet_clients_period``). The result shows those that are rejected or have stopped writing. An unused input no longer blocks a conversion.
  - With ``-vvv``, a step prints each module call and the traceback of its error.
  - An untested ansible-core causes a warning. One that lacks what the collection needs, or cannot use a node's Python, is named before any change.
  - Requests carry the user agent ``dbfleet``.
  - InfluxDB - an error no longer hides the findings about the data, and ``--check`` tests the old version before a rollback.
    A conversion to 2.x and its rollback have an estimate, and ``start-prevented`` names the tasks with which 2.x would not start.
bugfixes:
  - The members of a cluster are found and checked if ``fleet_hosts`` selects hosts outside the playbook's group.
  - cloudant_db - CouchDB 3.5 without an Erlang node name is no longer sent a request that crashes its I/O queue.
  - influxdb - a server that runs as root is not refused because of the owners of its files.
  - The playbooks ``rollback``, ``recover`` and ``status`` no longer mistake a data node that was installed from an archive for InfluxDB 2.
  - A rollback of CouchDB no longer reports ``settings-unsupported`` for a setting that the old version reads, such as ``require_valid_user_except_for_up``.
  - On SUSE, a package from a repository is no longer refused because it is locked, or because it depends on ``shadow-utils``.
  - The preflight checks of CouchDB no longer leave ``erl_crash.dump`` on the node if ``weatherreport`` does not start.
  - cloudant_db - ``default-changed`` is a blocker if the upgrade would drop settings that were made in ``default.ini``.
  - influxdb2 - a rollback to 1.x names the primary user's replaced password and the other edits that it undoes.
  - influxdb2 - a conversion carries or names every customized setting. If 0.2.0 converted a server with ``ping-auth-enabled``, set ``metrics-disabled``.
  - influxdb2 - a conversion takes linear time with many users and databases, and large bolt files need less memory.
  - Reports - downtime includes maintenance mode, drains, cluster stops and failed swaps. A lower bound is shown as "at least".
  - cloudant_db - a version that was installed from outside, and hides the documents of a newer one, stops every run (``data-stranded``).
  - influxdb - a copy of ``meta.db`` that root owns no longer blocks an upgrade.
  - Test servers get the groups that the service's unit adds, such as one for a shared TLS key.
  - rollback - finishes the job if the old package was installed from outside. ``cleanup`` refuses such a node.
  - status - a node whose versions conflict is ``degraded``, and an answer from another process does not count.
  - The rollback package can come from the node's repositories.
  - A run waits for the package manager's lock before it drains or stops a node, and watchdogs cannot start the service during a swap.
  - Symbolic links at a package's paths, such as a redirected ``/opt/couchdb/data``, survive upgrades and rollbacks.
  - An automatic rollback needs no response from the new version, and one that was interrupted still compares the service.
  - cloudant_db - names CouchDB's authentication lockout, and leaves the last ini file with the same bytes.
  - The finding ``restart-differs`` names the settings, and ignores comments, lines that systemd ignores, and variables that a launcher extends.
  - The remedies for a shared TLS key and a replaced signing subkey work. A signature made before its key expired can be accepted.
  - The example hooks no longer resume Puppet while it pins another version. Update your copies.
  - influxdb2 - a rollback keeps replication queues, and a bolt file with a damaged meta page is read from the other page.
  - influxdb_transfer, influxdb_compare - values outside their shard's time range were neither sent nor compared. Compare an earlier migration
    again if files were ever copied between the source's shards.
