# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The keys of influxd's configuration, and the versions that read them. The section of top-level keys is "".

TABLE says from which version to which a key is read, and where it moved. DEFAULT_CHANGES lists defaults that change.
Nothing here knows the keys of a distribution's build, or those of a version after LAST: find() returns None for them.

Source: the configuration structs of influxdata/influxdb at every tag from v0.10.0 to v1.12.4, and at master-1.x for
1.13 (cmd/influxd/run/config.go).
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._versions import Release

Place = tuple[str, str]
"""Section and key."""

LISTENERS = ("graphite", "collectd", "opentsdb", "udp")
"""Arrays of tables. collectd and opentsdb were plain tables up to 0.12; a plain table is fatal from 1.0."""

PATHS: Mapping[Place, str] = {
    ("meta", "dir"): "/var/lib/influxdb/meta",
    ("data", "dir"): "/var/lib/influxdb/data",
    ("data", "wal-dir"): "/var/lib/influxdb/wal",
}
"""The default directories. The merge always writes them, because a server with other paths starts empty."""

FREE_SECTIONS = ("http.headers",)
"""Sections with user-defined keys."""

FIRST: Release = (0, 10)
LAST: Release = (1, 13)
"""The range of versions that the table covers."""

LOCAL_BACKUP_SINCE: Release = (1, 3)
"""From this version, the backup service listens only on the loopback address by default."""


@dataclass(frozen=True)
class Keys:
    """Keys of one section that are read from version ``since`` up to, but not including, ``until``."""

    section: str
    names: str
    """Separated by spaces. Empty for a section of FREE_SECTIONS."""
    since: Release = FIRST
    until: Release | None = None
    gone: str = ""
    """The consequence of their removal."""
    moved_to: str | None = None
    """Their section in later versions."""

    def read_by(self, release: Release) -> bool:
        """Return whether a version reads the keys."""
        return self.since <= release and not self.gone_in(release)

    def gone_in(self, release: Release) -> bool:
        """Return whether the keys are removed in a version."""
        return self.until is not None and self.until <= release


_NO_CLUSTER = "clustering is gone from the open source server"
_ENTRY = "enabled bind-address database retention-policy batch-size batch-pending batch-timeout"

TABLE = (
    Keys("", "reporting-disabled"),
    # Earlier versions use that of [meta], :8088 by default (influxdata/influxdb v0.11.1 cmd/influxd/run/server.go).
    Keys("", "bind-address", since=(0, 12)),
    Keys("", "hostname join", since=(0, 11), until=(1, 0), gone=_NO_CLUSTER),
    Keys("meta", "dir retention-autocreate logging-enabled"),
    Keys("meta", "bind-address", until=(0, 12), gone="the top-level bind-address replaces it", moved_to=""),
    Keys(
        "meta",
        "enabled http-bind-address https-enabled https-certificate election-timeout heartbeat-timeout leader-lease-timeout"
        " commit-timeout cluster-tracing raft-promotion-enabled",
        until=(0, 12),
        gone=f"{_NO_CLUSTER}; its metadata is a local file and port 8091 is closed",
    ),
    Keys("meta", "pprof-enabled lease-duration", until=(1, 0), gone="the service that it tuned is gone"),
    Keys(
        "data",
        "dir wal-dir query-log-enabled cache-max-memory-size cache-snapshot-memory-size cache-snapshot-write-cold-duration"
        " compact-full-write-cold-duration",
    ),
    Keys(
        "data",
        "max-wal-size wal-flush-interval wal-partition-flush-delay wal-ready-series-size wal-compaction-threshold"
        " wal-max-series-size wal-flush-cold-interval wal-partition-size-threshold",
        until=(0, 11),
        gone="it tuned the write-ahead log of the b1 and bz1 engines, which are gone",
    ),
    Keys("data", "enabled", until=(0, 12), gone="every server holds data"),
    Keys(
        "data",
        "data-logging-enabled",
        until=(1, 0),
        gone="less is logged; trace-logging-enabled, which is off, is its successor",
    ),
    Keys("data", "engine", until=(1, 1), gone="tsm1 is the only engine; shards of b1 and bz1 cannot be opened"),
    Keys("data", "max-points-per-block wal-logging-enabled", until=(1, 1), gone="the engine decides by itself"),
    Keys("data", "max-series-per-database trace-logging-enabled", since=(1, 0)),
    Keys("data", "max-values-per-tag", since=(1, 1)),
    Keys("data", "index-version max-concurrent-compactions wal-fsync-delay", since=(1, 3)),
    Keys("data", "max-index-log-file-size", since=(1, 5, 2)),
    Keys("data", "tsm-use-madv-willneed", since=(1, 6, 1)),
    Keys("data", "compact-throughput compact-throughput-burst validate-keys", since=(1, 7)),
    Keys("data", "series-id-set-cache-size", since=(1, 7, 4)),
    Keys("data", "series-file-max-concurrent-snapshot-compactions", since=(1, 8)),
    Keys("data", "strict-error-handling", since=(1, 8, 5)),
    Keys("data", "ingress-metric-by-login-enabled ingress-metric-by-measurement-enabled", since=(1, 9)),
    Keys("data", "skip-field-size-validation", since=(1, 9, 4)),
    Keys("data", "max-concurrent-deletes", since=(1, 9, 6)),
    Keys("data", "aggressive-points-per-block", since=(1, 12)),
    Keys("data", "max-concurrent-optimized-compactions", since=(1, 12, 1)),
    Keys("data", "tar-stream-buffer-size", since=(1, 12, 3)),
    Keys(
        "data",
        "series-id-set-cache-max-size series-id-set-cache-target-hit-rate series-id-set-cache-shrink-conservatism",
        since=(1, 13),
    ),
    # From 1.0 on, [cluster] is read as if it were [coordinator] (influxdata/influxdb v1.0.0 cmd/influxd/run/config.go).
    Keys("cluster", "write-timeout", moved_to="coordinator"),
    Keys("cluster", "max-concurrent-queries query-timeout", since=(0, 12), moved_to="coordinator"),
    Keys("cluster", "max-select-point max-select-series max-select-buckets", since=(0, 12), moved_to="coordinator"),
    Keys("cluster", "log-queries-after", since=(0, 13), moved_to="coordinator"),
    Keys(
        "cluster",
        "shard-writer-timeout shard-mapper-timeout max-remote-write-connections force-remote-mapping",
        until=(1, 0),
        gone=f"{_NO_CLUSTER}; nothing is written to or read from other nodes",
    ),
    Keys("coordinator", "write-timeout max-concurrent-queries query-timeout log-queries-after", since=(1, 0)),
    Keys("coordinator", "max-select-point max-select-series max-select-buckets", since=(1, 0)),
    Keys("coordinator", "termination-query-log", since=(1, 9, 6)),
    Keys("coordinator", "log-timedout-queries", since=(1, 11, 1)),
    Keys(
        "hinted-handoff",
        "enabled dir max-size max-age retry-rate-limit retry-interval retry-max-interval purge-interval",
        until=(0, 12),
        gone=f"{_NO_CLUSTER}; nothing is queued for other nodes",
    ),
    Keys(
        "flux-controller",
        "query-concurrency query-initial-memory-bytes query-max-memory-bytes query-queue-size total-max-memory-bytes",
        since=(1, 9),
    ),
    Keys("retention", "enabled check-interval"),
    Keys("shard-precreation", "enabled check-interval advance-period"),
    Keys("monitor", "store-enabled store-database store-interval"),
    Keys("subscriber", "enabled"),
    Keys("subscriber", "http-timeout", since=(1, 0)),
    Keys("subscriber", "write-concurrency write-buffer-size", since=(1, 0, 2)),
    Keys("subscriber", "insecure-skip-verify ca-certs", since=(1, 1)),
    Keys("subscriber", "total-buffer-bytes", since=(1, 9, 3)),
    Keys(
        "admin",
        "enabled bind-address https-enabled https-certificate version",
        until=(1, 3),
        gone="the web administration interface is gone and its port (8083) stays closed",
    ),
    Keys("http", "enabled bind-address auth-enabled log-enabled write-tracing https-enabled https-certificate"),
    Keys(
        "http",
        "json-write-enabled",
        since=(0, 11),
        until=(0, 12),
        gone="points are accepted as line protocol only; clients that write JSON fail",
    ),
    Keys("http", "max-row-limit", since=(0, 12)),
    Keys("http", "https-private-key max-connection-limit shared-secret realm", since=(1, 0)),
    # Up to 1.0 the pages are served regardless (influxdata/influxdb v1.0.2 services/httpd/handler.go).
    Keys("http", "pprof-enabled", since=(1, 1)),
    Keys("http", "unix-socket-enabled bind-socket", since=(1, 1)),
    Keys("http", "max-body-size", since=(1, 4)),
    Keys("http", "access-log-path", since=(1, 5)),
    Keys("http", "debug-pprof-enabled", since=(1, 5, 3)),
    Keys("http", "max-concurrent-write-limit max-enqueued-write-limit enqueued-write-timeout", since=(1, 6)),
    Keys("http", "suppress-write-log unix-socket-permissions unix-socket-group", since=(1, 6)),
    Keys("http", "flux-enabled access-log-status-filters", since=(1, 7)),
    Keys("http", "flux-log-enabled", since=(1, 7, 3)),
    Keys("http", "ping-auth-enabled pprof-auth-enabled", since=(1, 7, 9)),
    # 1.8 parses this key but ignores it (influxdata/influxdb v1.8.10 services/httpd/handler.go).
    Keys("http", "prom-read-auth-enabled", since=(1, 9)),
    Keys("http", "flux-testing", since=(1, 11)),
    Keys("http", "https-insecure-certificate user-query-bytes-enabled", since=(1, 12, 3)),
    Keys(
        "ifql",
        "enabled log-enabled bind-address",
        since=(1, 4),
        until=(1, 7),
        gone="Flux is served by the HTTP interface ([http] flux-enabled) and port 8082 stays closed",
    ),
    Keys("logging", "format level suppress-logo", since=(1, 5)),
    Keys("continuous_queries", "enabled log-enabled run-interval"),
    Keys("continuous_queries", "query-stats-enabled", since=(1, 4)),
    Keys("tls", "ciphers min-version max-version", since=(1, 6, 1)),
    Keys("graphite", "enabled bind-address database batch-size batch-pending batch-timeout"),
    Keys("graphite", "protocol consistency-level separator tags templates udp-read-buffer"),
    Keys("graphite", "retention-policy", since=(1, 0)),
    Keys("collectd", f"{_ENTRY} read-buffer typesdb"),
    Keys("collectd", "security-level auth-file", since=(1, 2)),
    Keys("collectd", "parse-multivalue-plugin", since=(1, 4)),
    Keys("opentsdb", f"{_ENTRY} consistency-level tls-enabled certificate log-point-errors"),
    Keys("opentsdb", "private-key insecure-certificate", since=(1, 12, 3)),
    Keys("udp", f"{_ENTRY} read-buffer"),
    Keys("udp", "precision", since=(0, 11)),
    Keys("udp", "udp-payload-size", until=(0, 13), gone="the server reads packets of any size"),
    Keys("udp", "writers", since=(1, 12)),
    Keys("http.headers", "", since=(1, 8, 1)),
)


def _rows_by_place() -> dict[Place, Keys]:
    rows = {}
    for row in TABLE:
        if row.section in FREE_SECTIONS:
            rows[row.section, ""] = row
        for name in row.names.split():
            rows[row.section, name] = row
    return rows


BY_PLACE = _rows_by_place()
"""The row of each key. A section with user-defined keys has one row, under the key ""."""


@dataclass(frozen=True)
class DefaultChange:
    """A default that changes in a version. An old value of None means that there was no such limit."""

    place: Place
    release: Release
    old: Any
    new: Any
    consequence: str


DEFAULT_CHANGES = (
    DefaultChange(("coordinator", "write-timeout"), (1, 0), "5s", "10s", "a write may take longer before it times out"),
    DefaultChange(
        ("data", "max-series-per-database"),
        (1, 0),
        None,
        1000000,
        "writes of new series beyond it are refused with status 400",
    ),
    DefaultChange(
        ("data", "max-values-per-tag"),
        (1, 1),
        None,
        100000,
        "writes of new tag values beyond it are refused with status 400",
    ),
    DefaultChange(
        ("data", "cache-max-memory-size"), (1, 1), 524288000, 1073741824, "a shard may hold twice as much in memory"
    ),
    DefaultChange(
        ("data", "cache-snapshot-write-cold-duration"), (1, 1), "1h", "10m", "idle shards are written to disk sooner"
    ),
    DefaultChange(
        ("data", "compact-full-write-cold-duration"), (1, 1), "24h", "4h", "idle shards are compacted sooner"
    ),
    DefaultChange(("http", "max-row-limit"), (1, 2, 2), 10000, 0, "query results are no longer truncated"),
    DefaultChange(
        ("", "bind-address"), (1, 3), ":8088", "127.0.0.1:8088", "backups are possible from the node itself only"
    ),
    # influxdata/influxdb v1.12.3 pkg/tlsconfig/certconfig.go
    DefaultChange(
        ("http", "https-insecure-certificate"),
        (1, 12, 3),
        True,
        False,
        "with HTTPS, the server does not start if anyone but the owner can read the private key",
    ),
    DefaultChange(
        ("http", "max-body-size"), (1, 4), None, 25000000, "larger write requests are refused with status 413"
    ),
)


def services(release: Release) -> dict[str, dict[Place, Any]]:
    """Return the defaults of enabled and bind-address for each port of 1.0 or later, by section.

    LISTENERS are disabled by default and left out.
    """
    ports = (
        ("", True, backup_address(release)),
        ("http", True, ":8086"),
        ("admin", False, ":8083"),
        # The binaries of 1.4 to 1.6 default to off, but their sample files say on.
        ("ifql", True, ":8082"),
    )
    defaults: dict[str, dict[Place, Any]] = {}
    for section, is_enabled, address in ports:
        if BY_PLACE[section, "bind-address"].read_by(release):
            defaults[section] = {(section, "enabled"): is_enabled, (section, "bind-address"): address}
    return defaults


def backup_address(release: Release) -> str:
    """Return a version's default bind address for backups."""
    return ":8088" if release < LOCAL_BACKUP_SINCE else "127.0.0.1:8088"


def find(place: Place) -> Keys | None:
    """Return the table row of a key, or None."""
    section, _key = place
    if section in FREE_SECTIONS:
        return BY_PLACE.get((section, ""))
    return BY_PLACE.get(place)


def variable(place: Place) -> str:
    """Return the environment variable that overrides a key, such as INFLUXDB_HTTP_BIND_ADDRESS."""
    words = [word for word in ("INFLUXDB", *place) if word]
    return "_".join(words).upper().replace("-", "_")


def current_key(place: Place) -> Place:
    """Return a key's section and name in 1.0 and later."""
    row = find(place)
    if row is None or row.moved_to is None:
        return place
    _old_section, key = place
    return row.moved_to, key


def default_changes(source: Release, target: Release) -> list[DefaultChange]:
    """Return the defaults that differ between two versions."""
    return [change for change in DEFAULT_CHANGES if source < change.release <= target]
