# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what a run wrote to a database's files and data with the side effects in its plan.

A write that no rule knows is unannounced. Nothing here uses the collection's code.
"""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

from conftest import PODMAN
from runs import phrase

from dbfleet_lab.containers.node import container_name
from dbfleet_lab.loopback import bbolt

RECORDER = Path(__file__).with_name("write_recorder")
NODE_LOG = "/run/lab-writes"
NODE_MODULES = "/usr/lib/python3/dist-packages"

PACKAGE_DEFAULTS = r"\.(dpkg-dist|defaults)$"
"""The package manager's unused copies of a configuration file."""
NO_WRITES = [
    r"^(GET|HEAD) (?![^/]+/query)",
    r"^[A-Z]+ (?![^/]+:(1?8086|8091|598[46])/)",  # a test server or a container engine
    r"^(GET|POST) [^/]+/query(?!.*(\bINTO\b|(q=|;)\s*(CREATE|DROP|ALTER|DELETE|GRANT|REVOKE|SET)\b))",
    r"^(GET|POST) [^/]+/query[? ]q=(EXPLAIN |.*; dbfleet_end&)",  # only planned, or rejected by the parser
    r"^POST [^/]+/write\?db=dbfleet-no-such-database $",
    r"^POST [^/]+/api/v2/query(/ast|/analyze|(?!.*(\bto\(|\"name\": ?\"to\")))",
    r"^POST \S+/(_all_docs|_dbs_info|_revs_diff|_bulk_get|_find|_session)\b",
    r"^run (dpkg|rpm)",
    r"^run (?!(cp|mv|rm|chown|chmod) .*/var/lib/(influxdb|couchdb)|.*(influxd(-ctl)? .*\b(restore|downgrade) |influx_tsm|influx_inspect))",
    r"^[a-z]+ /.*(\.dbfleet-|/tmp\w{8}$)",  # our own files beside the database's, and Ansible's temporary ones
    r"^(write|remove) .*" + PACKAGE_DEFAULTS,
]
STORAGE = r"^[a-z]+ (/var/lib/influxdb|/srv/influxdb/data)"
CONFIGURATION = r"^write /etc/influxdb/influxdb.conf$"
DIRECTORIES = STORAGE + "/(data|hh|meta|wal)$"
WRITES = {
    "Edits /etc/influxdb/influxdb.conf": CONFIGURATION,
    phrase("Undoes any edits"): CONFIGURATION,
    phrase("Backfills values that continuous queries"): r"^POST [^/]+/query q=SELECT .* INTO ",
    phrase("Backfills values that tasks"): r"^POST [^/]+/api/v2/(query|tasks/\w+/runs)",
    phrase("Moves index files"): r"^(move|mkdir|chown|chmod) \S+/(data|wal)/.*/(index|_series|fields\.idx)",
    phrase("Restores the saved metadata"): STORAGE + "/meta",
    phrase("moves the shards"): r"^move /var/lib/influxdb/(data|wal)/",
    phrase("with the snapshot"): STORAGE,
    phrase("from raft.db to meta.db"): r"^run .*influxd restore -metadir|^chown /var/lib/influxdb/meta",
    phrase("Edits the image in"): r"^write /srv/influxdb/compose.yml$",
    phrase("Gives the data to the user"): r"^chown /srv/",
    # InfluxDB 2
    phrase("Rewrites the bolt file"): r"^write /var/lib/influxdb/influxd\.(bolt|sqlite)$",
    "Writes /etc/influxdb/config.toml": STORAGE + r"/(engine|influxd\.bolt)|^write /etc/influxdb/config.toml$",
    phrase("Creates a task for each continuous query"): r"^POST [^/]+/api/v2/(tasks |query\?)",
    phrase("directory node.json"): STORAGE + "/meta/node.json",
    phrase("rewrites meta.db"): STORAGE + "/(data/|wal/|meta/meta.db)",
    phrase(
        "Moves the files of 2.x"
    ): r"^(move|rmdir) /var/lib/influxdb/(engine|influxd\.)|^remove /etc/influxdb/config.toml$",
    # InfluxDB 0.7
    phrase("Replaces the configuration while"): r"^(write|chown|chmod) /opt/influxdb/shared/config.toml$",
    phrase("Creates shard spaces"): r"^POST [^/]+/cluster/(shard_spaces|migrate_data)",
    phrase("Restores the data as it was"): r"^[a-z]+ /opt/influxdb/shared/data/",
    # Into an InfluxDB cluster
    phrase("writes the points there"): r"^POST [^/]+/(write\?|query q=(CREATE|GRANT|ALTER) )",
    phrase("DIRECTORY.dbfleet-oss"): DIRECTORIES + "|" + CONFIGURATION,
    phrase("puts back those of OSS"): DIRECTORIES + "|" + CONFIGURATION,
    phrase("Adds the node to the cluster"): r"^POST [^/]+/(add-data|copy-shard|truncate-shards)",
    phrase("Removes the node from the cluster"): r"^POST [^/]+/remove-data",
    # CouchDB
    phrase("Keeps your ini files"): r"^write /opt/couchdb/etc/(local\.ini|vm\.args)$",
    phrase("Sets maintenance mode"): r"^(PUT|DELETE) \S+/_config/couchdb/maintenance_mode",
    phrase("dbfleet_view_check_"): r"^[A-Z]+ \S+/dbfleet_view_check_",
    phrase("dbfleet_function_check_"): r"^[A-Z]+ \S+/dbfleet_function_check_",
    phrase("_sync_shards"): r"^POST \S+/_sync_shards",
    phrase("_security"): r"^PUT \S+/_security",
    phrase("_replicator documents"): r"^(PUT|DELETE) [^/]+/_replicator/dbfleet ",
    phrase("Creates databases"): r"^PUT \S+\?q=\d",
    phrase("limits and _local documents"): r"^PUT \S+/(_revs_limit|_purged_infos_limit|_local/)",
    phrase("a finish marker"): r'^POST \S+/_bulk_docs\S* \{"docs": \[\{"_id": "_local/dbfleet-migration-finished",',
    phrase("compacts _replicator"): r"^POST [^/]+/_replicator/_compact",
}
"""By the words in a plan, the writes that they announce."""
DISPOSABLE = r"\.dbfleet-|/compose\.yml$|" + PACKAGE_DEFAULTS
"""Files that need no copy. In a Compose file only the image changes, which test_containers.py checks."""


class Audit:
    """Records the runs on some fleets."""

    def __init__(self, monkeypatch, *fleets):
        self.nodes = [(fleet, node) for fleet in fleets for node in fleet.hosts]
        self.log = fleets[0].folder / "writes.jsonl"
        monkeypatch.setenv("PYTHONPATH", str(RECORDER), prepend=":")
        monkeypatch.setenv("LAB_WRITES", str(self.log))
        for fleet, node in self.nodes:
            fleet.sh(node, f"mkdir -p {NODE_MODULES}; install -m 666 /dev/null {NODE_LOG}")
            container = container_name(fleet.name, node)
            PODMAN.write(container, f"{NODE_MODULES}/write_recorder.py", (RECORDER / "sitecustomize.py").read_text())
            PODMAN.write(container, f"{NODE_MODULES}/write_recorder.pth", "import write_recorder\n")

    def check(self, run):
        """Require that a run has announced each write, and kept each file that it replaced or removed.

        Return the words of the announcements that it has made use of.
        """
        assert "done" in run.statuses().values() or "rolled_back" in run.statuses().values(), run.text
        events = parsed(self.log.read_text(encoding="utf-8"))
        self.log.write_text("")
        destroyed = []
        for fleet, node in self.nodes:
            on_node = parsed(fleet.sh(node, f"cat {NODE_LOG}; : > {NODE_LOG}"))
            destroyed += without_copy(fleet, node, on_node)
            events += on_node
        (run.reports / "writes.json").write_text(json.dumps([events, destroyed]))
        assert any(action == "GET" for action, _subject, _digest in events), "nothing was recorded"

        used, unannounced = compare(events, announcements(run))
        assert (unannounced, destroyed) == ([], []), (unannounced, destroyed)
        return used


def parsed(log):
    return [json.loads(line) for line in log.splitlines()]


def announcements(run):
    """Return the plan's side effects, without those of a rollback that did not happen."""
    lines = [line for node in run.plan["nodes"] for line in node["footprint"]]
    if "rolled_back" not in run.statuses().values():
        lines = [line for line in lines if not line.startswith(phrase("A rollback"))]
    return "\n".join(lines)


def compare(events, announced):
    """Return the announcements that explain a write, and the writes that none explains."""
    patterns = {words: pattern for words, pattern in WRITES.items() if words.lower() in announced.lower()}
    used, unannounced = set(), []
    for event in sorted({f"{action} {subject}" for action, subject, _digest in events}):
        if any(re.search(pattern, event, re.DOTALL) for pattern in NO_WRITES):
            continue
        explanations = {words for words, pattern in patterns.items() if re.search(pattern, event, re.DOTALL)}
        used |= explanations
        if not explanations:
            unannounced.append(event)
    return used, unannounced


def without_copy(fleet, node, events):
    """Return the replaced or removed files whose content the node no longer has anywhere."""
    originals = {}
    for action, path, digest in events:
        if action in ("write", "remove") and not re.search(DISPOSABLE, path):
            originals.setdefault(path, digest)  # any later content is the run's own
    paths = {digest: path for path, digest in originals.items() if digest}
    if not paths:
        return []
    kept = fleet.sh(node, "find /var/lib /opt /srv -type f -path '*dbfleet*' -exec sha256sum {} + 2>/dev/null; true")
    return sorted(path for digest, path in paths.items() if digest not in kept)


def require_intact_bolt_files(fleet, node):
    """Run bbolt's check on every bolt file in the backups. They include each one as the server found it at a start."""
    paths = fleet.sh(node, "find /var/lib/dbfleet/backup -type f -name '*bolt'").split()
    assert paths
    copy = fleet.folder / "copy.bolt"
    for path in paths:
        copy.write_bytes(subprocess.check_output(PODMAN.argv("exec", container_name(fleet.name, node), "cat", path)))
        assert (path, bbolt.check(copy)) == (path, "OK")
