# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats numbers, times, statuses and versions for all report formats."""

from __future__ import annotations

import datetime
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from ...module_utils._service.rule import ACCEPTED, ANNOUNCED, EDITED, UNEXPECTED
from ...module_utils._text import plural
from ...module_utils._verdict import gaps, objection, summary
from .._records import Facts
from .normalize import HOOKS

# The number of names to list in a sentence.
FEW = 3

TITLES = {"upgrade": "Upgrade report", "recover": "Recovery report", "rollback": "Rollback report"}

# Label, color class and icon. Color is never the only signal.
_STATUSES = {
    "done": ("done", "good", "ok"),
    "nothing": ("nothing to do", "good", "ok"),
    "planned": ("planned", "wait", "wait"),
    "later": ("postponed", "wait", "wait"),
    "waiting": ("action required", "wait", "wait"),
    "held": ("held back", "warn", "held"),
    "refused": ("refused", "warn", "stop"),
    "rolled_back": ("rolled back", "warn", "back"),
    "unverified": ("not verified", "warn", "ask"),
    "rollback_unverified": ("rolled back, not verified", "bad", "back"),
    "unreachable": ("unreachable", "bad", "ask"),
    "unknown": ("unknown", "bad", "ask"),
    "failed": ("failed", "bad", "bad"),
    "rollback_failed": ("rollback failed", "bad", "bad"),
}
STATUS_LABELS = {status: row[0] for status, row in _STATUSES.items()}
STATUS_ICONS = {status: row[2] for status, row in _STATUSES.items()}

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
_CHANGES = {
    UNEXPECTED: ("difference", "Differences"),
    ACCEPTED: ("accepted change", "Accepted changes"),
    ANNOUNCED: ("announced change", "Announced changes"),
    EDITED: ("outside edit", "Changed by an operator or a client during the run"),
}
_KINDS = {
    "tls": "TLS",
    "anonymous": "access without credentials",
    "jobs": "background work",
    "answers": "answers to reads",
    "container": "the container's settings",
    "published": "published ports",
    "reachable": "access through the host and by name",
    "health": "health check",
}
_SNAPSHOT_MODES = {"link": "hard links, pinning up to", "copy": "a copy of"}

CONFIG_TERMS = {
    "renamed": "Renamed",
    "dropped": "Dropped",
    "carried": "Carried",
    "defaults": "Changed defaults",
}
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
_BY_PRODUCT = ("couchdb", "haproxy", "influxdb_cluster")


def tone(status: str) -> str:
    """Return the color class of a status: good, wait, warn or bad."""
    return _STATUSES[status][1]


def phase(name: str | None) -> str:
    """Return the label of a phase or hook."""
    return f"{name} hook" if name in HOOKS else name or "phase"


def swap_step(name: str | None) -> str:
    """Return the label of a step of the version swap."""
    if name and name.startswith("undo_"):
        return f"rollback: {swap_step(name.removeprefix('undo_'))}"
    return _SWAP_STEPS.get(name or "", name or "step").replace("_", " ")


def product(*names: str | None) -> str | None:
    """Return the product label of the first recognized path or package name."""
    for name in names:
        for prefix, label in _PRODUCTS:
            if name and name.lower().replace("-", "_").startswith(prefix):
                return label
    return None


def title(plan: Facts | None) -> str:
    """Return the report's title."""
    return TITLES[plan["direction"] if plan else "upgrade"]


def versions(node: Facts) -> list[str | None]:
    """Return a node's versions before and after, with the package revision if only that changes."""
    if not node.get("revisions"):
        return [node["from"], node["to"]]
    return [f"{node['to']} ({revision})" for revision in node["revisions"]]


def target(node: Facts) -> str:
    """Return a node's target, such as "InfluxDB 1.4.3", or "" if it is unknown."""
    leaves_cluster = node["path"] == "influxdb_to_enterprise" and "-c" in (node.get("from") or "")
    candidates = (
        (node["product"],) if node["product"] in _BY_PRODUCT or leaves_cluster else (node["path"], node["product"])
    )
    return " ".join(part for part in (product(*candidates), node["to"]) if part) if node["to"] else ""


def target_versions(nodes: Iterable[Facts]) -> str:
    """List the nodes' distinct targets, or count them if there are many."""
    found = list(dict.fromkeys(target(node) for node in nodes if target(node)))
    return plural(len(found), "version") if len(found) > FEW else names(found) if found else ""


def targets(plan: Facts | None) -> str:
    """Return a plan's targets, or the installed versions if it changes no node."""
    nodes = plan["nodes"] if plan else []
    return target_versions([node for node in nodes if node["state"] in ("upgrade", "later")] or nodes)


def image_label(name: str) -> str:
    """Return an image's reference without its digest, or "" for the name of a package, which has no colon."""
    return name.partition("@")[0] if ":" in name else ""


def packages(plan: Facts) -> list[Facts]:
    """Return a plan's distinct packages as {kind, label, sha256, nodes}."""
    found: dict[str, Facts] = {}
    for node in plan["nodes"]:
        if node["package"]:
            image = image_label(node["package"]["name"] or "")
            kind, label = ("Image", image) if image else ("Package", package(node["package"]))
            entry = {"kind": kind, "label": label, "sha256": node["package"]["sha256"], "nodes": []}
            found.setdefault(repr(node["package"]), entry)["nodes"].append(node["name"])
    return list(found.values())


def package(facts: Facts) -> str:
    """Describe a package in one line."""
    weight = size(facts["size"]) if facts["size"] is not None else None
    return " ".join(part for part in (facts["name"], facts["version"], facts["arch"], weight) if part)


def downtime(node: Facts) -> str:
    """Format a node's downtime. Of an unreachable node, only that of its finished swaps is known."""
    outcome = node["outcome"] or {}
    at_least = outcome.get("downtime_at_least") or (outcome.get("status") == "unreachable" and node["downtime"])
    return f"{'at least ' if at_least else ''}{seconds(node['downtime'])}"


def seconds(value: float | None) -> str:
    """Format a duration; longer ones get less precision."""
    if value is None:
        return "–"
    if value < 9.995:
        return f"{value:.2f} s" if value < 0.9995 else f"{value:.1f} s"
    if value < 59.5:
        return f"{value:.0f} s"
    minutes, rest = divmod(round(value), 60)
    if minutes < 60:
        return f"{minutes} min {rest} s" if rest else f"{minutes} min"
    hours, minutes = divmod(minutes, 60)
    return f"{hours} h {minutes} min" if minutes else f"{hours} h"


def timestamp(value: float | None) -> str:
    """Format a date and time in UTC."""
    return _format(value, "%Y-%m-%d %H:%M:%S UTC")


def clock(value: float | None) -> str:
    """Format a time of day in UTC."""
    return _format(value, "%H:%M:%S")


def _format(value: float | None, form: str) -> str:
    try:
        return "–" if value is None else datetime.datetime.fromtimestamp(value, datetime.timezone.utc).strftime(form)
    except (OverflowError, ValueError, OSError):
        return f"{value} (invalid time)"


def size(value: float | None) -> str:
    """Format a number of bytes in decimal units, like df -H."""
    if value is None:
        return "–"
    for unit in ("bytes", "kB", "MB", "GB"):
        if value < 1000:
            return f"{value:.0f} {unit}" if unit == "bytes" or value >= 99.95 else f"{value:.1f} {unit}"
        value /= 1000
    return f"{value:,.1f} TB"


def count(value: float | str | None) -> str:
    """Format a count with thousands separators, or a fraction as a percentage."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, float) and not value.is_integer():
        return f"{value:.1%}" if 0 < value < 1 else f"{value:,.2f}"
    return f"{value:,.0f}" if isinstance(value, (int, float)) else value or "–"


def names(found: Sequence[str], most: int = FEW) -> str:
    """Return "a", "a and b", "a, b and c", or, when there are more than most, "a, b, c and 4 more"."""
    shown = list(found if len(found) <= most else found[:most])
    last = shown.pop() if len(found) <= most else f"{len(found) - most} more"
    return f"{', '.join(shown)} and {last}" if shown else last


def clause(text: str | None) -> str:
    """Strip the final full stop, for use inside another sentence."""
    return (text or "").strip().rstrip(".")


def data(node: Facts) -> str:
    """Summarize a node's data comparison."""
    # Older reports hold the upgrade's comparison where the rollback made none.
    if node["data"] == "differs" and node["status"] == "rolled_back" and objection(node["fingerprint"]):
        return summary(node["fingerprint"]).replace("differs", "differed on the new version", 1)
    return summary(node["fingerprint"])


def service(node: Facts) -> str:
    """Summarize a node's service comparison."""
    record = node.get("service") or {"compared": [], "changes": []}
    statuses = Counter(change["status"] for change in record["changes"] if not _is_client_traffic(change))
    if not record["compared"]:
        return "not compared"
    if statuses[UNEXPECTED]:
        return "differs"
    parts = [plural(count, _CHANGES[status][0]) for status, count in sorted(statuses.items())]
    if record["not_compared"]:
        parts.append("partly compared")
    return ", ".join(parts) or "same"


def _is_client_traffic(change: Facts) -> bool:
    """Return whether a change only says that a client wrote or deleted data. The node's details list it."""
    return bool(change["kind"] == "answers" and change["status"] == EDITED)


def service_details(node: Facts) -> list[tuple[str, list[str]]]:
    """Return the details of a node's service comparison as titled lists, leaving out empty ones."""
    record = node.get("service") or {"compared": [], "not_compared": [], "changes": []}
    compared = ", ".join(_KINDS.get(kind, kind) for kind in record["compared"])
    parts = [
        ("Comparison", [service(node), f"compared: {compared}"] if compared else []),
        *(
            (heading, [change["text"] for change in record["changes"] if change["status"] == status])
            for status, (_noun, heading) in _CHANGES.items()
        ),
        ("Not compared", record["not_compared"]),
        ("Clients after the change", clients(node)),
    ]
    return [(heading, lines) for heading, lines in parts if lines]


def clients(node: Facts) -> list[str]:
    """Return what became of a node's clients."""
    record = node.get("clients")
    return [*record["problems"], *record["notes"]] if record else []


def client_problem(entry: Facts) -> str:
    return f"{names(entry['nodes'])}: {entry['problem']}"


def node_line(entry: Facts) -> str:
    """Return a line of a list whose entries have nodes and text."""
    return f"{names(entry['nodes'])}: {entry['text']}"


def comparison(node: Facts) -> list[tuple[str, list[str]]]:
    """Return the details of a node's comparison as titled lists, leaving out empty ones."""
    record, upgrade = node["fingerprint"] or {}, node["upgrade_fingerprint"] or {}
    method = f"method: {record['method']}" if record.get("method") else None
    result = [data(node), record["sentence"], method] if record else []
    parts = [
        ("Comparison after the rollback" if upgrade else "Comparison", [line for line in result if line]),
        ("Differences", record.get("differences")),
        ("Not compared", gaps(record)),
        ("Notes", record.get("notes")),
        ("Differences on the new version, before the rollback", upgrade.get("differences")),
    ]
    return [(heading, lines) for heading, lines in parts if lines]


def snapshot(facts: Facts) -> str:
    """Describe the disk space that a snapshot takes."""
    return f"{_SNAPSHOT_MODES.get(facts['mode'], 'up to')} {size(facts['bytes'])}"


def footprint(plan: Facts | None) -> list[str]:
    """List what the run does besides installing the package, each item once and with its nodes."""
    owners: dict[str, list[str]] = {}
    for node in plan["nodes"] if plan else ():
        for item in node["footprint"] if node["state"] == "upgrade" else ():
            owners.setdefault(item, []).append(node["name"] or "?")
    return [f"{item} (on {names(found)})" for item, found in owners.items()]


def snapshot_space(sizes: Mapping[str, int | None]) -> str:
    """Describe the disk space that planned snapshots may pin, largest first; sizes are bytes by node."""
    pinned = sorted(((name, pins) for name, pins in sizes.items() if pins), key=lambda pair: -pair[1])
    if not pinned:
        return ""
    shares = names([f"{size(pins)} on {name}" for name, pins in pinned], 10)
    return f"about {shares}, until you run dbfleet.upgrade.cleanup"


def planned_snapshots(plan: Facts) -> str:
    """Describe the snapshot space of a report's plan."""
    return snapshot_space({node["name"]: node["snapshot_bytes"] for node in plan["nodes"]})


def compared(node: Facts) -> list[tuple[str, str, str, bool]]:
    """Return a row (what, before, after, equal) for every count of a node's fingerprints."""
    fingerprint = node["fingerprint"] or {"before": {}, "after": {}}
    before, after = fingerprint["before"], fingerprint["after"]
    keys = [*before, *(key for key in after if key not in before)]
    return [(key, count(before.get(key)), count(after.get(key)), before.get(key) == after.get(key)) for key in keys]


def phase_duration(entry: Facts) -> str:
    """Format the duration of a phase."""
    if entry["status"] == "skipped" or (entry["started"] is None and entry["ended"] is None):
        return "–"
    if entry["started"] is None:
        return "start unknown"
    return "unfinished" if entry["ended"] is None else seconds(entry["ended"] - entry["started"])


def finding(entry: Facts) -> str:
    """Return a finding as a sentence or two."""
    accepted = ", accepted" if entry["accepted"] else ""
    parts = [f"{entry['id']} ({entry['severity']}{accepted}): {clause(entry['message'])}."]
    if entry["remedy"]:
        parts.append(f"What to do: {clause(entry['remedy'])}.")
    return " ".join(parts)


def shortened(text: str, letters: int) -> str:
    """Elide the middle of a text, because host names differ at the start or the end."""
    if len(text) <= letters:
        return text
    head = (letters - 1) * 2 // 3
    return f"{text[:head]}…{text[head + 1 - letters :]}"


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Align rows of cells for a terminal."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


def staged_kind(staged: Facts) -> str:
    return "image" if staged.get("source") == "image" else "package"
