# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats numbers, times, statuses, versions and the parts of a plan, for all report formats."""

from __future__ import annotations

import datetime
from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple, TypedDict

from ...module_utils._text import byte_size, plural
from . import fold
from .normalize import HOOKS
from .records import (
    AnyNode,
    ConfigReport,
    Line,
    NodeFinding,
    NodeReport,
    PackageReport,
    Phase,
    PlanReport,
    RollbackPackageReport,
    SnapshotReport,
)

# The number of names to list in a sentence, and in a heading or a list.
FEW = 3
MANY = 10

TITLES = {
    "upgrade": "Upgrade report",
    "recover": "Recovery report",
    "rollback": "Rollback report",
    "restart": "Restart report",
}


class _Style(NamedTuple):
    """How a status is shown. Color is never the only signal."""

    label: str
    tone: str  # the color class
    icon: str


_STATUS_STYLES = {
    "done": _Style("done", "good", "ok"),
    "nothing": _Style("nothing to do", "good", "ok"),
    "planned": _Style("planned", "wait", "wait"),
    "later": _Style("postponed", "wait", "wait"),
    "waiting": _Style("action required", "wait", "wait"),
    "held": _Style("held back", "warn", "held"),
    "refused": _Style("refused", "warn", "stop"),
    "rolled_back": _Style("rolled back", "warn", "back"),
    "unverified": _Style("not verified", "warn", "ask"),
    "rollback_unverified": _Style("rolled back, not verified", "bad", "back"),
    "unreachable": _Style("unreachable", "bad", "ask"),
    "unknown": _Style("unknown", "bad", "ask"),
    "relapsed": _Style("relapsed", "bad", "bad"),
    "failed": _Style("failed", "bad", "bad"),
    "rollback_failed": _Style("rollback failed", "bad", "bad"),
}
STATUS_LABELS = {status: style.label for status, style in _STATUS_STYLES.items()}
STATUS_ICONS = {status: style.icon for status, style in _STATUS_STYLES.items()}

# The step ids are a stored format. Those not listed are readable as they are.
_SWAP_STEPS = {
    "look": "inspect",
    "fresh": "check the prepared data",
    "keep_files": "back up files",
    "copy_keep": "back up directories",
    "keep": "directories",
    "left": "move new files aside",
    "ready": "wait until ready",
    "stay": "check stability",
}
_SNAPSHOT_MODES: dict[str | None, str] = {"link": "hard links, pinning up to", "copy": "a copy of"}

# Product labels by prefix of a path or package name, most specific first.
_PRODUCTS = (
    ("influxdb_enterprise", "InfluxDB Enterprise"),
    ("influxdb_cluster", "InfluxDB Cluster"),
    ("influxdb_to_enterprise", "an InfluxDB cluster"),
    ("influxdb", "InfluxDB"),
    ("cloudant_lb", "the Cloudant Local load balancer"),
    ("cloudant_to_new_cluster", "a CouchDB cluster"),
    ("cloudant", "Cloudant Local"),
    ("couchdb", "Apache CouchDB"),
    ("haproxy", "HAProxy"),
)
# In a rollback, the path of these products is a role that they share with another product.
_LABELLED_BY_PRODUCT = ("couchdb", "haproxy", "influxdb_cluster")


# Numbers and times.


def seconds(value: float | None) -> str:
    """Format a duration; longer ones get less precision."""
    if value is None:
        return "–"
    if value < 0.9995:
        return f"{value:.2f} s"
    if value < 9.995:
        return f"{value:.1f} s"
    if value < 59.5:
        return f"{value:.0f} s"
    minutes, rest = divmod(round(value), 60)
    if minutes < 60:
        return f"{minutes} min {rest} s" if rest else f"{minutes} min"
    hours, minutes = divmod(minutes, 60)
    return f"{hours} h {minutes} min" if minutes else f"{hours} h"


def timestamp(value: float | None) -> str:
    """Format a date and time in UTC."""
    return _format_time(value, "%Y-%m-%d %H:%M:%S UTC")


def clock(value: float | None) -> str:
    """Format a time of day in UTC."""
    return _format_time(value, "%H:%M:%S")


def _format_time(value: float | None, form: str) -> str:
    if value is None:
        return "–"
    try:
        return datetime.datetime.fromtimestamp(value, datetime.timezone.utc).strftime(form)
    except (OverflowError, ValueError, OSError):
        return f"{value} (invalid time)"


def size(value: float | None) -> str:
    """Format a number of bytes, which may be unknown."""
    if value is None:
        return "–"
    return byte_size(value)


def count(value: float | str | None) -> str:
    """Format a count with thousands separators, or a fraction as a percentage."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if not isinstance(value, (int, float)):
        return value or "–"
    if isinstance(value, int) or value.is_integer():
        return f"{value:,.0f}"
    if 0 < value < 1:
        return f"{value:.1%}"
    return f"{value:,.2f}"


# Text.


def names(all_names: Sequence[str], most: int = FEW, total: int = 0) -> str:
    """Return "a", "a and b", "a, b and c", or "a, b, c and 4 more". total: the count, if these are only the first."""
    parts = list(all_names[:most])
    if further := max(total, len(all_names)) - len(parts):
        parts.append(f"{further} more")
    last = parts.pop()
    if not parts:
        return last
    return f"{', '.join(parts)} and {last}"


def hosts(all_names: Sequence[str], most: int = FEW) -> str:
    """Name nodes, or only count them if a few names would say nothing."""
    if fold.is_large(all_names):
        return plural(len(all_names), "node")
    return names(all_names, most)


def clause(text: str | None) -> str:
    """Strip the final full stop, for use inside another sentence."""
    return (text or "").strip().rstrip(".")


def shortened(text: str, letters: int) -> str:
    """Cut a text to a number of letters by eliding its middle, because host names differ at the start or the end."""
    if len(text) <= letters:
        return text
    kept = letters - 1  # the ellipsis takes one
    head = kept * 2 // 3
    tail = kept - head
    return f"{text[:head]}…{text[-tail:]}"


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Align rows of cells for a terminal."""
    widths = []
    for column in zip(*rows, strict=True):
        widths.append(max(len(cell) for cell in column))
    lines = []
    for row in rows:
        padded = [cell.ljust(width) for cell, width in zip(row, widths, strict=True)]
        lines.append("  ".join(padded).rstrip())
    return lines


# Nodes.


def tone(status: str) -> str:
    """Return the color class of a status: good, wait, warn or bad."""
    return _STATUS_STYLES[status].tone


def wave_span(nodes: Iterable[AnyNode]) -> str:
    """Return the wave of nodes, a range such as "2-40", or "" if they have none."""
    waves = [node["wave"] for node in nodes if node["wave"]]
    if not waves:
        return ""
    if min(waves) == max(waves):
        return str(waves[0])
    return f"{min(waves)}-{max(waves)}"


def cluster(nodes: Sequence[AnyNode]) -> str:
    """Return the cluster that all nodes are in, or ""."""
    if len({node["cluster"] for node in nodes}) > 1:
        return ""
    first = nodes[0]
    if len(nodes) == 1 and first["cluster"] == first["name"]:  # a single server is planned as a cluster of its own
        return ""
    return first["cluster"] or ""


def phase(name: str | None) -> str:
    """Return the label of a phase or hook."""
    if name in HOOKS:
        return f"{name} hook"
    return name or "phase"


def swap_title(node: NodeReport) -> str:
    """Return the heading of a node's stop, start and the steps around them."""
    is_restart = any(entry["phase"] == "restart" for entry in node["timeline"])
    return "Restart" if is_restart else "Version swap"


def phase_duration(entry: Phase) -> str:
    """Format the duration of a phase."""
    if entry["status"] == "skipped":
        return "–"
    if entry["started"] is None:
        return "–" if entry["ended"] is None else "start unknown"
    if entry["ended"] is None:
        return "unfinished"
    return seconds(entry["ended"] - entry["started"])


def swap_step(name: str | None) -> str:
    """Return the label of a step of the version swap."""
    if not name:
        return "step"
    if name.startswith("undo_"):
        return f"rollback: {swap_step(name.removeprefix('undo_'))}"
    return _SWAP_STEPS.get(name, name).replace("_", " ")


def downtime(node: NodeReport) -> str:
    """Format a node's downtime, with "at least" if it may have been longer."""
    outcome = node["outcome"]
    if not outcome:
        return seconds(node["downtime"])
    # Of an unreachable node, only the downtime of its finished swaps is known.
    is_partial = outcome.get("status") == "unreachable" and node["downtime"]
    if outcome.get("downtime_at_least") or is_partial:
        return f"at least {seconds(node['downtime'])}"
    return seconds(node["downtime"])


def snapshot(facts: SnapshotReport) -> str:
    """Describe the disk space that a snapshot takes."""
    return f"{_SNAPSHOT_MODES.get(facts['mode'], 'up to')} {size(facts['bytes'])}"


def staged_kind(staged: RollbackPackageReport) -> str:
    """Return whether the old version is kept as an "image" or as a "package"."""
    return "image" if staged["source"] == "image" else "package"


def config_lists(config: ConfigReport) -> dict[str, list[str]]:
    """Return the changed settings by their label, without the empty lists."""
    lists = {
        "Renamed": config["renamed"],
        "Dropped": config["dropped"],
        "Carried": config["carried"],
        "Changed defaults": config["defaults"],
    }
    return {label: settings for label, settings in lists.items() if settings}


def finding(entry: NodeFinding) -> str:
    """Return a finding as a sentence or two."""
    accepted = ", accepted" if entry["accepted"] else ""
    text = f"{entry['id']} ({entry['severity']}{accepted}): {clause(entry['message'])}."
    if entry["remedy"]:
        text += f" What to do: {clause(entry['remedy'])}."
    return text


def node_line(entry: Line) -> str:
    """Return a line's text, after its nodes if it has any."""
    if not entry["nodes"]:
        return entry["text"]
    return f"{hosts(entry['nodes'])}: {entry['text']}"


# Products and versions.


def product(*candidates: str | None) -> str | None:
    """Return the product label of the first recognized path or package name."""
    for name in candidates:
        if not name:
            continue
        normalized = name.lower().replace("-", "_")
        for prefix, label in _PRODUCTS:
            if normalized.startswith(prefix):
                return label
    return None


def versions(node: NodeReport) -> list[str | None]:
    """Return a node's versions before and after, with the package revision if only that changes."""
    if not node["revisions"]:
        return [node["from"], node["to"]]
    return [f"{node['to']} ({revision})" for revision in node["revisions"]]


def target(node: AnyNode) -> str:
    """Return a node's target, such as "InfluxDB 1.4.3", or "" if it is unknown."""
    if not node["to"]:
        return ""
    # On this path, a node that starts from a cluster's version, such as 1.8.11-c1.2.0, is being rolled back.
    leaves_cluster = node["path"] == "influxdb_to_enterprise" and "-c" in (node.get("from") or "")
    if node["product"] in _LABELLED_BY_PRODUCT or leaves_cluster:
        label = product(node["product"])
    else:
        label = product(node["path"], node["product"])
    return f"{label} {node['to']}" if label else node["to"]


def target_versions(nodes: Iterable[AnyNode]) -> str:
    """List the nodes' distinct targets, or count them if there are many."""
    distinct = dict.fromkeys(target(node) for node in nodes)
    known = [label for label in distinct if label]
    if not known:
        return ""
    if len(known) > FEW:
        return plural(len(known), "version")
    return names(known)


# Plans.


def title(plan: PlanReport | None) -> str:
    """Return the report's title."""
    return TITLES[plan["direction"] if plan else "upgrade"]


def targets(plan: PlanReport | None) -> str:
    """Return a plan's targets, or the installed versions if it changes no node."""
    if not plan:
        return ""
    changing = [node for node in plan["nodes"] if node["state"] in ("upgrade", "later")]
    return target_versions(changing or plan["nodes"])


def wave_sizes(waves: Sequence[Sequence[str]]) -> str:
    """Describe many waves, as in "1 wave of 1 node, then 9 waves of 111 nodes. First: db1"."""
    filled = [wave for wave in waves if wave]
    if not filled:
        return "none"
    sizes = [len(wave) for wave in filled]
    parts = []
    for nodes, equal_waves in groupby(sizes):
        parts.append(f"{plural(len(list(equal_waves)), 'wave')} of {plural(nodes, 'node')}")
    if len(parts) > MANY:
        parts = [f"{len(sizes)} waves of {min(sizes)} to {max(sizes)} nodes"]
    return f"{', then '.join(parts)}. First: {names(filled[0])}"


def image_label(name: str) -> str:
    """Return an image's reference without its digest, or "" for the name of a package, which has no colon."""
    if ":" not in name:
        return ""
    reference, _at, _digest = name.partition("@")
    return reference


class PackageUse(TypedDict):
    """A package or an image, and the nodes that get it."""

    kind: str
    label: str
    sha256: str | None
    nodes: list[str]


def packages(plan: PlanReport) -> list[PackageUse]:
    """Return a plan's distinct packages."""
    entries: dict[str, PackageUse] = {}
    for node in plan["nodes"]:
        if not node["package"]:
            continue
        identity = repr(node["package"])
        if identity not in entries:
            entries[identity] = _package_entry(node["package"])
        entries[identity]["nodes"].append(node["name"] or "?")
    return list(entries.values())


def _package_entry(package: PackageReport) -> PackageUse:
    image = image_label(package["name"] or "")
    if image:
        return {"kind": "Image", "label": image, "sha256": package["sha256"], "nodes": []}
    parts = [part for part in (package["name"], package["version"], package["arch"]) if part]
    if package["size"] is not None:
        parts.append(size(package["size"]))
    return {"kind": "Package", "label": " ".join(parts), "sha256": package["sha256"], "nodes": []}


def footprint(plan: PlanReport) -> list[str]:
    """List what the run does besides installing the package, each side effect once and with its nodes."""
    hosts_by_effect: dict[str, list[str]] = {}
    for node in plan["nodes"]:
        if node["state"] in ("upgrade", "nothing"):
            for effect in node["footprint"]:
                hosts_by_effect.setdefault(effect, []).append(node["name"] or "?")
    if fold.is_large(plan["nodes"]):
        hosts_by_effect = fold.texts(hosts_by_effect)
    return [f"{effect} (on {hosts(nodes)})" for effect, nodes in hosts_by_effect.items()]


def snapshot_space(sizes: Mapping[str, int | None]) -> str:
    """Describe the disk space that planned snapshots may pin, largest first; sizes are bytes by node."""
    pinned = {name: pinned_bytes for name, pinned_bytes in sizes.items() if pinned_bytes}
    if not pinned:
        return ""
    largest_first = sorted(pinned, key=lambda name: pinned[name], reverse=True)
    shares = [f"{size(pinned[name])} on {name}" for name in largest_first]
    most = FEW if fold.is_large(shares) else MANY
    return f"about {names(shares, most)}, until you run dbfleet.upgrade.cleanup"


def planned_snapshots(plan: PlanReport) -> str:
    """Describe the snapshot space of a report's plan."""
    return snapshot_space({node["name"] or "?": node["snapshot_bytes"] for node in plan["nodes"]})
