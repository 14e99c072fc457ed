# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table of supported upgrades. It holds data only; resolve.py does the look-up.

KNOWN lists each product's minor series. PATHS defines which version can become which. GAPS explains the pairs that no
path covers, and DOWNGRADE_ADVICE those whose target is older. In PATHS and in GAPS the first matching row wins, so
their order matters. A pair that no path covers is refused, whether or not a gap explains it.

Patch versions share their series' storage format and need no rows; a path refuses a bad one as a target with `skip`.
A series that KNOWN lacks is refused, with one exception: a newer minor version of the product's last major version, or
of InfluxDB OSS 1, takes the path whose range covers it, and gets the blocker version-untested.

The table sees version numbers only. Each product's preflight checks the node's data and configuration.
"""

from __future__ import annotations

from collections.abc import Mapping

from .._versions import Release
from .path import Gap, Note, Path, Step, between, only

# The products, with their names in messages.
PRODUCTS: Mapping[str, str] = {
    "influxdb": "InfluxDB OSS",
    "influxdb_enterprise": "InfluxDB Enterprise",
    "influxdb_cluster": "InfluxDB Cluster",
    "cloudant": "Cloudant Local",
    "couchdb": "Apache CouchDB",
    "haproxy": "HAProxy",
}


def _series(major: int, first_minor: int, last_minor: int) -> tuple[Release, ...]:
    """Return consecutive minor series: _series(1, 0, 2) is 1.0, 1.1 and 1.2."""
    return tuple((major, minor) for minor in range(first_minor, last_minor + 1))


# Each product's minor series, oldest first.
KNOWN: Mapping[str, tuple[Release, ...]] = {
    # 1.9 and 1.10 were never published: 1.11.7 is the first public version after 1.8.10 (InfluxDB v1 release notes).
    "influxdb": (*_series(0, 7, 13), *_series(1, 0, 8), *_series(1, 11, 13), *_series(2, 0, 9)),
    "influxdb_enterprise": _series(1, 0, 12),
    "influxdb_cluster": _series(1, 0, 2),
    "cloudant": ((1, 0), (1, 1)),
    "couchdb": (*_series(1, 0, 7), *_series(2, 0, 3), *_series(3, 0, 5)),
    "haproxy": (*_series(1, 4, 9), *_series(2, 0, 9), *_series(3, 0, 3)),
}

# Steps that several paths share.
_STAGE = Step("stage and verify the package and the configuration")
_BACKUP = Step("back up, check the backup, and save the baseline for the verification")
_VERIFY = Step("verify health, version and data")

_CLUSTER_STEPS = (
    _STAGE,
    Step("save the baseline for the verification on each data node"),
    Step("install the new version: meta nodes first, then data nodes"),
    Step("wait until the node has rejoined and the hinted handoff queues are empty"),
    Step("after the last data node, compare the data on each of them"),
)

_REPLICATION_STEPS = (
    Step("replicate the databases, and copy their properties, security objects and local documents"),
    Step("compare documents, metadata and view results after writes have stopped"),
    Step("remove the replications, if requested"),
)

# Notes that several paths share.
_ENTERPRISE_UNTESTED = Note(
    "This path was tested with InfluxDB Cluster, which is modelled on InfluxDB Enterprise; Enterprise itself is not public. "
    "Take a backup of your own first (influxd-ctl backup).",
    is_caution=True,
)
_NO_COMPACTION = Note(
    "From 1.11, packaged start scripts can compact the series files, which can corrupt tsi1 indexes. On nodes with tsi1, the "
    "upgrade disables that step and leaves the indexes as they are.",
    crosses=(1, 11),
    packages_only=True,
)

# Versions that several paths refuse as targets, each with its reason.
_BAD_ENTERPRISE_1_3 = {
    "1.3.0": "1.3.0 and 1.3.1 cannot restore a backup under another name",
    "1.3.1": "1.3.0 and 1.3.1 cannot restore a backup under another name",
}
# InfluxDB v1 release notes.
_BAD_OSS_1 = {
    "1.7.3": "1.7.3 loses data of shards larger than 16 GB",
    "1.7.5": "1.7.5 stops responding to writes and queries with the inmem index",
}
_BAD_OSS_2 = {
    "2.5.0": "2.5.0 and 2.5.1 do not start on a server with replications (influxdata/influxdb#23867)",
    "2.5.1": "2.5.0 and 2.5.1 do not start on a server with replications (influxdata/influxdb#23867)",
    "2.9.0": "2.9.0 can stop compacting (influxdata/influxdb#27409)",
}

# What a migration by replication can lead to: Cloudant Local 1.1.0, or CouchDB 3.
_REPLICATION_TARGETS = (only("1.1.0"), between("3.0", "3.x"))

PATHS: tuple[Path, ...] = (
    # InfluxDB OSS, in place.
    Path(
        id="influxdb",
        product="influxdb",
        role="influxdb",
        packages=("influxdb",),
        from_range=between("0.12", "1.x"),
        to_ranges=(between("1.0", "1.x"),),
        best="1.12.4",
        steps=(_STAGE, _BACKUP, Step("install the new version and its configuration, and start it"), _VERIFY),
        skip=_BAD_OSS_1,
        notes=(
            # influxdata/influxdb#7835; services/admin was removed in v1.3.0
            Note(
                "From 1.3, port 8088 (backup) listens on 127.0.0.1 unless bind-address says otherwise, and the admin UI "
                "on port 8083 is gone.",
                crosses=(1, 3),
            ),
            # docs.influxdata.com, InfluxDB v1, Administer InfluxDB, Downgrade
            Note(
                "InfluxData does not support a downgrade from 1.3 or later to an earlier version; use this "
                "path's rollback, from the backup it takes.",
                crosses=(1, 3),
            ),
            # influxdata/influxdb#9106
            Note("tsi1 indexes written by 1.3 cannot be read by 1.4 or later and have to be rebuilt.", crosses=(1, 4)),
            # InfluxDB v1 release notes, "Before upgrading to InfluxDB 1.11"
            Note(
                "InfluxData calls 1.8 to 1.11 a large jump and advises testing it on a copy of the node first.",
                crosses=(1, 11),
            ),
            _NO_COMPACTION,
            # influxdata/influxdb#27312
            Note(
                "From 1.13, more INFLUXDB_* variables take effect, such as those for TLS ciphers and additional inputs. "
                "1.13 was tested with a build of the vendor's development branch, not with its release.",
                is_caution=True,
                crosses=(1, 13),
            ),
        ),
    ),
    Path(
        id="influxdb_metastore",
        product="influxdb",
        role="influxdb",
        packages=("influxdb",),
        from_range=between("0.10", "0.11.x"),
        # Observed up to 1.8.10: each version's "influxd restore -metadir" reads what 0.10 and 0.11 exported.
        to_ranges=(between("1.0", "1.8.x"),),
        best="1.8.10",
        skip=_BAD_OSS_1,
        steps=(
            _STAGE,
            _BACKUP,
            Step("export the metastore with the old binary"),
            Step("install the new version and its configuration"),
            Step("turn the metastore export into meta.db, and start"),
            _VERIFY,
        ),
        notes=(
            Note(
                "Later versions skip shards of the old engines b1 and bz1 silently: influxdb_convert_shards converts them."
            ),
        ),
    ),
    Path(
        id="influxdb2",
        product="influxdb",
        role="influxdb2",
        playbook="influxdb",
        packages=("influxdb2",),
        # Earlier versions do not report their version at /ping.
        from_range=between("2.0.9", "2.x"),
        to_ranges=(between("2.1", "2.x"),),
        best="2.9.1",
        steps=(_STAGE, _BACKUP, Step("install the new version, and start it"), _VERIFY),
        skip=_BAD_OSS_2,
    ),
    Path(
        id="influxdb_to_2",
        product="influxdb",
        role="influxdb2",
        playbook="influxdb",
        packages=("influxdb2",),
        # A rollback leaves it to the old version to rebuild the tsi1 format of 1.7.
        from_range=between("1.7", "1.x"),
        to_ranges=(between("2.7", "2.x"),),
        best="2.9.1",
        steps=(
            _STAGE,
            _BACKUP,
            Step("replace the package, convert the metadata, and link the shards"),
            Step("start the new version, which builds its indexes"),
            _VERIFY,
        ),
        skip={"2.9.0": _BAD_OSS_2["2.9.0"]},
        notes=(
            Note(
                "Jobs that run influxd backup fail on 2.x. After the upgrade, install influxdb2-cli, and run "
                "influx backup --host URL DIR with influxdb_token in INFLUX_TOKEN.",
                is_caution=True,
            ),
            Note("2.x has no backup port 8088."),
            Note("The package of 2.x has no influx command."),
            Note(
                "From 2.9, tokens are stored as hashes. They keep working, but the API and the web interface no longer show them.",
                crosses=(2, 9),
            ),
        ),
    ),
    Path(
        id="influxdb_legacy",
        product="influxdb",
        role="influxdb_legacy",
        packages=("influxdb",),
        from_range=only("0.7.x"),
        # POST /cluster/migrate_data was removed in 0.8.4 (influxdata/influxdb#1178).
        to_ranges=(between("0.8.0", "0.8.3"),),
        best="0.8.3",
        # The raft log of 0.8 has commands, such as that for a shard space, which 0.7 does not know.
        whole_cluster=True,
        steps=(
            _STAGE,
            Step("take the fingerprint of the data"),
            Step("stop every node of the cluster, and copy its directories"),
            Step("install the new version, and start it on a private port"),
            Step("create the shard spaces, and reopen the client port"),
            Step("migrate the shards, newest first"),
            _VERIFY,
        ),
        skip={"0.8.0": "0.8.0 panics while it loads what 0.7 left in its raft directory (influxdata/influxdb#868)"},
        notes=(
            Note("The installation of the 0.8 package restarts a running service by itself."),
            Note("The old shards stay on the disk beside the new ones until you remove them.", is_caution=True),
            Note(
                "Prefer 0.8.3: 0.8.1 cannot change a shard space, and 0.8.1 and 0.8.2 do not show the cluster's configuration."
            ),
        ),
    ),
    Path(
        id="influxdb_legacy_later",
        product="influxdb",
        role="influxdb_legacy",
        packages=("influxdb",),
        from_range=only("0.8.x"),
        # Observed: 0.8.8 opens what 0.8.3 has migrated.
        to_ranges=(between("0.8.4", "0.8.x"),),
        best="0.8.8",
        whole_cluster=True,
        steps=(
            _STAGE,
            Step("check that all 0.7 data is migrated, and take the fingerprint of the data"),
            Step("stop every node of the cluster, copy its directories, and install the new version"),
            _VERIFY,
        ),
        skip={"0.8.9": "InfluxData made 0.8.9 for the export to 0.9 only"},
    ),
    # InfluxDB Cluster and InfluxDB Enterprise, in place.
    Path(
        id="influxdb_cluster",
        product="influxdb_cluster",
        role="influxdb_enterprise",
        packages=("influxdb-meta", "influxdb-data", "influxdb-cluster"),
        # Versions before 1.1 lack truncate-shards and copy-shard, and are untested.
        from_range=between("1.1", "1.x"),
        to_ranges=(between("1.1", "1.x"),),
        best="1.2.0",
        steps=_CLUSTER_STEPS,
        notes=(
            Note(
                "While data nodes have different versions, some queries fail or return partial results; no data is lost.",
                is_caution=True,
            ),
        ),
    ),
    Path(
        id="influxdb_enterprise_1_2",
        product="influxdb_enterprise",
        role="influxdb_enterprise",
        packages=("influxdb-meta", "influxdb-data"),
        from_range=between("1.1", "1.2.x"),
        to_ranges=(between("1.2.0", "1.2.5"),),
        best="1.2.5",
        # 1.1 does not read the metadata that 1.2 has written.
        whole_rollback=True,
        steps=_CLUSTER_STEPS,
        skip={
            "1.2.0": "InfluxData advised against 1.2.0 and 1.2.1: panics, and backups that cannot be restored",
            "1.2.1": "InfluxData advised against 1.2.0 and 1.2.1: panics, and backups that cannot be restored",
            "1.2.2": "1.2.2 can crash with an unexpected fault address (influxdata/influxdb#8022), and its remove-data -force fails",
            "1.2.3": "Enterprise 1.2.3 was never released",
            "1.2.4": "Enterprise 1.2.4 was never released (1.2.4 is the InfluxDB inside Enterprise 1.2.5)",
        },
        notes=(
            _ENTERPRISE_UNTESTED,
            Note(
                "A rollback from 1.2 to 1.1 stops all nodes of the cluster at once, and loses what was created since: "
                "databases, users, and newer shards.",
                is_caution=True,
                crosses=(1, 2),
            ),
        ),
    ),
    Path(
        id="influxdb_enterprise_1_3",
        product="influxdb_enterprise",
        role="influxdb_enterprise",
        packages=("influxdb-meta", "influxdb-data"),
        from_range=only("1.2.5"),
        to_ranges=(only("1.3.x"),),
        best="1.3.9",
        # 1.2 does not read the hinted handoff queues of 1.3 (InfluxDB Enterprise 1.3 release notes).
        whole_rollback=True,
        steps=_CLUSTER_STEPS,
        skip=_BAD_ENTERPRISE_1_3,
        notes=(
            _ENTERPRISE_UNTESTED,
            Note(
                "Until the last data node has 1.3, the logs of data nodes show protocol errors of hinted handoff; they do no harm.",
                is_caution=True,
            ),
        ),
    ),
    Path(
        id="influxdb_enterprise",
        product="influxdb_enterprise",
        role="influxdb_enterprise",
        packages=("influxdb-meta", "influxdb-data"),
        from_range=between("1.3", "1.x"),
        to_ranges=(between("1.3", "1.x"),),
        best="1.12.4",
        steps=_CLUSTER_STEPS,
        # InfluxDB Enterprise v1 release notes.
        skip={
            **_BAD_ENTERPRISE_1_3,
            "1.7.3": _BAD_OSS_1["1.7.3"],
            "1.7.5": "1.7.5 leaves out parentheses of conditions, and returns wrong results",
            "1.8.5": "1.8.5 ignores fine-grained authorization",
            "1.9.7": "1.9.7 never drains a hinted handoff queue that holds a malformed write",
            "1.11.2": "1.11.2 and 1.11.3 rewrite every series file at each start, and stop where one is damaged",
            "1.11.3": "1.11.2 and 1.11.3 rewrite every series file at each start, and stop where one is damaged",
            "1.12.2": "1.12.2 and 1.12.3 were replaced: TLS keys that others can read, and a crash of the tsi1 index under load",
            "1.12.3": "1.12.2 and 1.12.3 were replaced: TLS keys that others can read, and a crash of the tsi1 index under load",
        },
        notes=(
            _ENTERPRISE_UNTESTED,
            Note(
                "From 1.12, a node with HTTPS does not start if other users can read its private key (mode 0600).",
                crosses=(1, 12),
            ),
            _NO_COMPACTION,
        ),
    ),
    # Migrations from InfluxDB OSS to a cluster.
    Path(
        id="influxdb_to_enterprise",
        product="influxdb",
        role="influxdb_to_enterprise",
        packages=(),
        # Earlier versions do not report their writers (GET /debug/requests).
        from_range=between("1.3", "1.x"),
        to_ranges=(between("1.1", "1.x"),),
        best="1.8.11-c1.2.0",
        to_product="influxdb_enterprise",
        steps=(
            Step("create databases, users and grants in the cluster"),
            Step("copy the data, and what is written until all clients write to both sides"),
            Step("compare the server's data with each data node"),
            Step("stop the server, if requested"),
        ),
    ),
    Path(
        id="influxdb_to_enterprise_join",
        product="influxdb",
        role="influxdb_to_enterprise",
        packages=("influxdb-data", "influxdb-cluster"),
        from_range=between("1.3", "1.x"),
        to_ranges=(between("1.1", "1.x"),),
        best="1.8.11-c1.2.0",
        to_product="influxdb_enterprise",
        steps=(
            Step("stop the server and move its directories aside"),
            Step("install the data node package and add the empty node to the cluster"),
            Step("create the metadata, copy the data and rebalance"),
            Step("compare every value with each data node"),
        ),
        notes=(
            Note("The server's data is unavailable or incomplete from the stop until the copy ends.", is_caution=True),
        ),
    ),
    # Cloudant Local, HAProxy and CouchDB, in place.
    Path(
        id="cloudant_db",
        product="cloudant",
        role="cloudant_db",
        packages=(),
        from_range=only("1.0.0.5"),
        to_ranges=(only("1.1.0"),),
        best="1.1.0",
        one_way="Cloudant Local cannot be downgraded once a node is upgraded",
        steps=(
            _STAGE,
            _BACKUP,
            Step("put the node into maintenance"),
            Step("uninstall the old version, install the new one in maintenance", reversible=False),
            Step("wait until the node has caught up, and leave maintenance", reversible=False),
            _VERIFY,
        ),
        notes=(
            Note(
                "The cluster must be without production traffic: Cloudant Local does not support upgrades of a live cluster.",
                is_caution=True,
            ),
        ),
    ),
    Path(
        id="cloudant_lb",
        product="cloudant",
        role="cloudant_lb",
        packages=(),
        from_range=only("1.0.0.5"),
        to_ranges=(only("1.1.0"),),
        best="1.1.0",
        one_way="Cloudant Local cannot be downgraded once a node is upgraded",
        steps=(
            _STAGE,
            Step("verify that the other load balancer takes over"),
            Step("uninstall the old version, install the new one", reversible=False),
            _VERIFY,
        ),
    ),
    Path(
        id="haproxy",
        product="haproxy",
        role="cloudant_lb",
        packages=("haproxy",),
        from_range=between("1.4", "3.x"),
        to_ranges=(between("1.5", "3.x"),),
        best="3.2.0",
        steps=(
            _STAGE,
            Step("copy the configuration"),
            Step("fail over to another load balancer, and verify the failover"),
            Step("install the new version, and verify that it serves as before"),
            Step("reclaim the virtual IP address"),
        ),
        notes=(Note("Upgrading a load balancer closes its connections; clients must reconnect.", is_caution=True),),
    ),
    Path(
        id="couchdb",
        product="couchdb",
        role="cloudant_db",
        packages=("couchdb",),
        from_range=between("2.0", "3.x"),
        to_ranges=(between("2.0", "3.x"),),
        best="3.5.2",
        steps=(
            _STAGE,
            _BACKUP,
            Step("put a cluster member into maintenance"),
            Step("install the new version, and start it"),
            Step("wait until a member has caught up, and leave maintenance"),
            _VERIFY,
        ),
        notes=(
            # docs.couchdb.org, Upgrading from prior CouchDB releases
            Note(
                "CouchDB 3 does not start without an administrator, and shows the list of databases to administrators only.",
                crosses=(3, 0),
            ),
        ),
    ),
    # Migrations from Cloudant Local and CouchDB, by replication.
    Path(
        id="cloudant_to_new_cluster",
        product="cloudant",
        role="cloudant_to_new_cluster",
        packages=(),
        from_range=between("1.0", "1.1.x"),
        to_ranges=_REPLICATION_TARGETS,
        best="3.5.2",
        to_product="couchdb",
        steps=_REPLICATION_STEPS,
    ),
    Path(
        id="couchdb_to_new_cluster",
        product="couchdb",
        role="cloudant_to_new_cluster",
        packages=(),
        from_range=between("1.0", "3.x"),
        to_ranges=_REPLICATION_TARGETS,
        best="3.5.2",
        to_product="couchdb",
        steps=_REPLICATION_STEPS,
    ),
)

# Why a pair of versions has no path. A gap only words the refusal: it never overrides a path.
GAPS: tuple[Gap, ...] = (
    Gap(
        product="influxdb",
        from_range=only("0.7.x"),
        to_range=between("0.8.4", "0.8.x"),
        reason="0.8.4 and later can no longer read the data of 0.7: the migration was removed",
        remedy="Choose 0.8.3, which migrates the data; a later 0.8 can open what 0.8.3 has migrated",
    ),
    Gap(
        product="influxdb",
        from_range=only("0.7.x"),
        to_range=only("0.7.x"),
        reason="There is no upgrade path between two versions of 0.7",
        remedy="Choose 0.8.3, the version that migrates the data of any 0.7",
    ),
    Gap(
        product="influxdb",
        from_range=only("0.8.x"),
        to_range=only("0.8.x"),
        reason="There is no upgrade path from one version of 0.8 to one before 0.8.4, or to an earlier one",
        remedy="Choose 0.8.8 as the target, which opens what 0.8.3 has migrated",
    ),
    Gap(
        product="influxdb",
        from_range=between("0.7", "0.8.x"),
        to_range=between("0.9", "2.x"),
        reason="0.9 changed the storage, the API and the query language: no later version reads the data of 0.7 or 0.8 in place",
        remedy="Upgrade 0.7 to 0.8.3 first. Then install 1.x beside it and export the data to it: 0.8.9 exists for that export only",
    ),
    Gap(
        product="influxdb",
        from_range=only("0.9.x"),
        to_range=between("0.7", "2.x"),
        reason="There is no upgrade path from 0.9, whose metastore and shards (b1, bz1) no version from 0.12 on reads",
        remedy="Upgrade a single node to 0.10.3 following InfluxData's guide, convert its shards with the influx_tsm of 0.10, "
        "and run again. A cluster of 0.9 cannot be joined by 0.10: export its data and import it into a new 1.x",
    ),
    Gap(
        product="influxdb",
        from_range=between("0.10", "0.11.x"),
        to_range=between("0.10", "0.13.x"),
        reason="The metastore format changes in 0.12, so 0.10 and 0.11 are upgraded directly to 1.x",
        remedy="Choose a target from 1.0 to 1.8 and run again",
    ),
    Gap(
        product="influxdb",
        from_range=between("0.10", "0.11.x"),
        to_range=between("1.11", "1.x"),
        reason="Versions after 1.8 are not known to restore the metastore of 0.10 or 0.11",
        remedy="Upgrade to 1.8.10 first, and run again with the later target",
    ),
    Gap(
        product="influxdb",
        from_range=between("0.12", "0.13.x"),
        to_range=between("0.12", "0.13.x"),
        reason="There is no upgrade path that ends before 1.0",
        remedy="Choose a target from 1.0 to 1.13 and run again",
    ),
    Gap(
        product="influxdb",
        from_range=between("0.10", "1.6.x"),
        to_range=between("2.0", "2.x"),
        reason="The conversion to 2.x starts from 1.7 or later",
        remedy="Upgrade to 1.8.10 first, and run again with the later target",
    ),
    Gap(
        product="influxdb",
        from_range=between("1.7", "1.x"),
        to_range=between("2.0", "2.6.x"),
        reason="The conversion from 1.x leads to 2.7 or later",
        remedy="Choose 2.7.12 or 2.9.1 as the target",
    ),
    Gap(
        product="influxdb",
        from_range=between("2.0", "2.0.8"),
        to_range=between("2.0", "2.x"),
        reason="Versions before 2.0.9 do not report their version, so a restart cannot be verified",
        remedy="Upgrade to 2.0.9 following InfluxData's guide, and run again",
    ),
    Gap(
        product="influxdb_enterprise",
        from_range=only("1.0.x"),
        to_range=between("1.0", "1.x"),
        reason="There is no upgrade path from InfluxDB Enterprise 1.0",
        remedy="Upgrade the cluster to 1.1.5 following InfluxData's guide, and run again",
    ),
    Gap(
        product="influxdb_enterprise",
        from_range=only("1.1.x"),
        to_range=only("1.1.x"),
        reason="There is no upgrade path between two versions of 1.1",
        remedy="Choose 1.2.5 as the target",
    ),
    Gap(
        product="influxdb_enterprise",
        from_range=between("1.1", "1.2.4"),
        to_range=between("1.3", "1.x"),
        reason="InfluxData supports one route from 1.1 and 1.2: to 1.2.5, from there to 1.3.9, and from there to any later version",
        remedy="Choose 1.2.5 as the target, and run again with 1.3.9, and then with the later one",
    ),
    Gap(
        product="influxdb_enterprise",
        from_range=only("1.2.5"),
        to_range=between("1.4", "1.x"),
        reason="InfluxData supports one route from 1.2.5: to 1.3.9, and from there to any later version",
        remedy="Choose 1.3.9 as the target, and run again with the later one",
    ),
    Gap(
        product="cloudant",
        from_range=only("1.0.x"),
        to_range=between("1.0", "1.1.x"),
        reason="Cloudant Local is supported from 1.0.0.5 to 1.1.0 only, as IBM documents",
        remedy="Choose 1.1.0 as the target; a cluster older than 1.0.0.5 goes to 1.0.0.5 first, as IBM's manual for it says",
    ),
    Gap(
        product="cloudant",
        from_range=only("1.1.x"),
        to_range=only("1.1.x"),
        reason="1.1.0 is the last supported version of Cloudant Local",
        remedy="Move to Apache CouchDB with the path cloudant_to_new_cluster: choose a CouchDB version as the target",
    ),
    Gap(
        product="couchdb",
        from_range=between("1.0", "1.7.x"),
        to_range=between("1.0", "3.x"),
        reason="CouchDB 1.x has a different storage layout from the clustered versions, so it cannot be upgraded in place",
        remedy="Install a new CouchDB 3 beside it, and run dbfleet.upgrade.couchdb_to_new_cluster or cloudant_to_new_cluster",
    ),
)

# Advice for a target older than the installed version, by product.
_HOW_TO_DOWNGRADE = (
    "Run dbfleet.upgrade.rollback with fleet_rollback_version."
    " If this collection did not upgrade the node, add fleet_rollback_package"
)
DOWNGRADE_ADVICE: Mapping[str, str] = {
    "influxdb": f"{_HOW_TO_DOWNGRADE}, which reaches back to 1.8 within 1.x and to 2.7 within 2.x",
    "influxdb_enterprise": "If this collection upgraded the cluster, run dbfleet.upgrade.rollback; otherwise build a cluster of the older "
    "version and restore a backup taken with that version",
    "influxdb_cluster": "If this collection upgraded the cluster, run dbfleet.upgrade.rollback; otherwise install the older packages",
    "cloudant": "Cloudant Local does not support it: build a new cluster of the older version and replicate the data into it",
    "couchdb": f"{_HOW_TO_DOWNGRADE}, which works within 3.x. Otherwise replicate the data into a new cluster of the older version",
    "haproxy": "If this collection upgraded the node, run dbfleet.upgrade.rollback; otherwise install the older package by hand",
}
