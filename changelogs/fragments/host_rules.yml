---
major_changes:
  - Packages - roll out and roll back a new revision of the running version, for InfluxDB 1.x, InfluxDB Cluster and Enterprise, CouchDB and HAProxy.
minor_changes:
  - Packages - verify a file or URL with ``signing_key`` and ``signature``.
  - Packages - report apt pins and version locks that oppose the target (``package-pinned``).
  - Plan and status - list what the collection installs, edits, starts or leaves on each node (``footprint``). See ``docs/security.md``.
  - influxdb role - add InfluxDB 1.13.
  - influxdb role - edit only the lines of the configuration that must change. ``influxdb_config_method=merge`` selects the package's file.
  - influxdb and influxdb_enterprise roles - disable the series file compaction only on nodes with tsi1. ``influxdb_compaction_guard`` and
    ``influxdb_enterprise_compaction_guard`` turn that off.
  - influxdb_enterprise role - an expired license is a blocker (``license-expired``).
  - recover playbook - remove the validation exemption of an abandoned CouchDB migration.
  - Support ansible-core 2.22.
security_fixes:
  - Packages - apply ``gpgcheck``, ``localpkg_gpgcheck`` and rpm's own signature rules. Only a package rebuilt on the node is exempt.
  - Root no longer follows a symbolic link of the service's user to another user's files. Preflight reports such a link (``link-unsafe``).
bugfixes:
  - Packages - no longer write to the databases of dpkg and rpm.
  - Packages - take a repository's newest revision, pass proxy variables to its download, and read Red Hat's revisions such as ``3.el9_5.1``.
  - influxdb and influxdb_enterprise roles - replace an unedited unit with the new package's. The old one could start a script that was gone.
  - influxdb_enterprise role - follow a linked private key, and check the modes of certificates and of the cluster's key.
  - influxdb_shard_space - wait for a follower to show a change, instead of failing the migration of a cluster.
  - Work on hosts with a strict umask, a private ``TMPDIR``, or ``noexec`` on ``/tmp`` and ``/var``.
