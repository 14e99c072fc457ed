# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders the timeline as inline SVG: a row per node, a bar per phase, with downtime and waves.

A wide and a narrow layout keep the text legible on any screen. Colors come from the page's style sheet.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from itertools import groupby

from markupsafe import Markup

from ...module_utils._text import plural
from .._records import Facts
from . import formatting as fmt
from .normalize import HOOKS, PHASES
from .records import NodeReport, Report

# Tick intervals in seconds.
_TICKS = (0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400)

# Phases that belong to a node's wave; the earlier ones are done for all nodes together.
_WAVE_PHASES = (*PHASES[PHASES.index("backup") :], *HOOKS)


@dataclasses.dataclass(frozen=True)
class Geometry:
    """A layout in SVG units."""

    name: str
    width: float
    left: float
    right: float
    row: float
    label_above: bool
    letters: int
    ticks: int

    @property
    def plot(self) -> float:
        """Return the width of the plot area."""
        return self.width - self.left - self.right


WIDE = Geometry("wide", 1040, 206, 104, 27, False, 26, 9)
NARROW = Geometry("narrow", 350, 2, 8, 44, True, 30, 4)

_TOP = 44
_BAR = 11


@dataclasses.dataclass(frozen=True)
class Axis:
    """The common time axis."""

    start: float
    end: float
    geometry: Geometry

    def x(self, moment: float) -> float:
        """Return the coordinate of a timestamp."""
        share = (moment - self.start) / (self.end - self.start)
        return self.geometry.left + self.geometry.plot * min(max(share, 0.0), 1.0)

    @property
    def step(self) -> float:
        """Return the distance between ticks, in seconds."""
        return next(
            (tick for tick in _TICKS if (self.end - self.start) / tick <= self.geometry.ticks), self.end - self.start
        )


def timeline(report: Report, geometry: Geometry) -> Markup:
    """Return the drawing, or nothing when no phase of any node was timed."""
    nodes = sorted(
        (node for node in report["nodes"] if timed(node)),
        key=lambda node: (not node["wave"], node["wave"], start_time(timed(node)[0])),
    )
    if not nodes:
        return Markup("")
    axis = Axis(*_span(report, nodes), geometry)
    height = _TOP + geometry.row * len(nodes) + 6
    parts = [*_waves(nodes, axis, height), *_ticks(axis, height)]
    parts += [_row(node, axis, _TOP + geometry.row * index) for index, node in enumerate(nodes)]
    return Markup(
        '<svg class="timeline {name}" viewBox="0 0 {width:.0f} {height:.0f}" role="img" aria-labelledby="tl-{name} td-{name}">'
        '<title id="tl-{name}">Timeline of the run</title><desc id="td-{name}">{desc}</desc>{body}</svg>'
    ).format(
        name=geometry.name,
        width=geometry.width,
        height=height,
        desc=_description(nodes, axis),
        body=Markup("").join(parts),
    )


def style(phase: str | None) -> str:
    """Return the name of a phase's color in the style sheet and the legend."""
    return "hook" if phase in HOOKS else str(phase) if phase in PHASES else "other"


def timed(node: NodeReport) -> list[Facts]:
    """Return a node's phases that have a start or end time."""
    return [entry for entry in node["timeline"] if entry["started"] is not None or entry["ended"] is not None]


def start_time(entry: Facts) -> float:
    """Return a phase's start time, or its end time if the start is unknown."""
    return float(entry["ended"] if entry["started"] is None else entry["started"])


def _span(report: Report, nodes: Sequence[NodeReport]) -> tuple[float, float]:
    """Return the first and last timestamp of the timeline."""
    starts = [start_time(entry) for node in nodes for entry in timed(node)]
    ends = [entry["ended"] for node in nodes for entry in timed(node) if entry["ended"] is not None]
    start = min(starts)
    unfinished = any(entry["ended"] is None for node in nodes for entry in timed(node))
    end = max([*starts, *ends, *([report["run"]["ended"]] if unfinished and report["run"]["ended"] else [])])
    return start, max(end, start + 0.1)


def _description(nodes: Sequence[NodeReport], axis: Axis) -> str:
    """Describe the timeline for screen readers."""
    rows = [f"{node['name']}: {fmt.STATUS_LABELS[node['status']]}, down for {fmt.downtime(node)}" for node in nodes]
    return (
        f"{plural(len(nodes), 'node')} over {fmt.seconds(axis.end - axis.start)}, from {fmt.timestamp(axis.start)}. "
        f"{'; '.join(rows)}. The phases are in the details of each node."
    )


def _waves(nodes: Sequence[NodeReport], axis: Axis, height: float) -> list[Markup]:
    """Return a band for each wave, spanning its phases."""
    bands = []
    for wave, members in groupby(nodes, key=lambda node: node["wave"]):
        phases = [entry for node in members for entry in timed(node) if entry["phase"] in _WAVE_PHASES]
        if wave and phases:
            left = axis.x(min(start_time(entry) for entry in phases))
            right = axis.x(max(_end(entry, axis) for entry in phases))
            bands.append(_band(wave, left, max(right - left, 2), height))
    return bands


def _band(wave: int, left: float, width: float, height: float) -> Markup:
    label = f"wave {wave}" if width > 46 else str(wave) if width > 14 else ""
    return Markup(
        '<g class="wave {parity}"><title>wave {wave}</title><rect x="{x:.1f}" y="6" width="{w:.1f}" height="{h:.1f}" rx="4"/>'
        '<text x="{mid:.1f}" y="19" text-anchor="middle">{label}</text></g>'
    ).format(
        wave=wave,
        parity="odd" if wave % 2 else "even",
        x=left,
        w=width,
        h=height - 8,
        mid=left + width / 2,
        label=label,
    )


def _ticks(axis: Axis, height: float) -> list[Markup]:
    number = int((axis.end - axis.start) / axis.step + 1e-9)
    return [
        _tick(axis.x(axis.start + index * axis.step), index * axis.step, index == 0, height)
        for index in range(number + 1)
    ]


def _tick(x: float, elapsed: float, first: bool, height: float) -> Markup:
    label = "0" if first else f"{elapsed:g} s" if elapsed < 60 else fmt.seconds(elapsed)
    return Markup(
        '<g class="tick"><line x1="{x:.1f}" x2="{x:.1f}" y1="38" y2="{bottom:.1f}"/>'
        '<text x="{x:.1f}" y="33" text-anchor="{anchor}">{label}</text></g>'
    ).format(x=x, bottom=height - 4, anchor="start" if first else "middle", label=label)


def _row(node: NodeReport, axis: Axis, top: float) -> Markup:
    """Return a node's name, its bars and its downtime."""
    geometry = axis.geometry
    y = top + (22 if geometry.label_above else (geometry.row - _BAR) / 2)
    text = top + 15 if geometry.label_above else y + 10
    bars = Markup("").join([*(_phase(entry, axis, y) for entry in _entered(node)), _downtime(node, axis, y)])
    label = fmt.shortened(node["name"], geometry.letters)
    down = f"{fmt.downtime(node).replace('at least', '≥')} down" if node["downtime"] is not None else ""
    return Markup(
        '<g class="row"><line class="rule" x1="0" x2="{width:.0f}" y1="{rule:.1f}" y2="{rule:.1f}"/>'
        '<g class="tone-{tone}"><title>{full}: {word}</title><circle cx="6" cy="{dot:.1f}" r="4"/>'
        '<text class="name" x="16" y="{text:.1f}">{label}</text></g>{bars}'
        '<text class="down-text" x="{right:.1f}" y="{text:.1f}" text-anchor="end">{down}</text></g>'
    ).format(
        width=geometry.width,
        rule=top,
        dot=text - 4,
        text=text,
        right=geometry.width - 2,
        tone=fmt.tone(node["status"]),
        full=node["name"],
        word=fmt.STATUS_LABELS[node["status"]],
        label=label,
        bars=bars,
        down=down,
    )


def _entered(node: NodeReport) -> list[Facts]:
    return [entry for entry in timed(node) if entry["status"] != "skipped"]


def _end(entry: Facts, axis: Axis) -> float:
    """Return a phase's end time. An unfinished phase extends to the end of the axis."""
    return axis.end if entry["ended"] is None else float(entry["ended"])


def _phase(entry: Facts, axis: Axis, y: float) -> Markup:
    left = axis.x(start_time(entry))
    width = max(axis.x(_end(entry, axis)) - left, 2.0)
    state = {"unfinished": "open", "failed": "bad"}.get(entry["status"], "fine")
    cross = (
        Markup('<path class="cross" d="M{x:.1f} {y:.1f}l6 6m0 -6l-6 6"/>').format(x=left + width + 3, y=y + 3)
        if state == "bad"
        else Markup("")
    )
    return Markup(
        '<g class="phase {state}"><title>{name}: {took}, {status}{detail}</title>'
        '<rect class="ph-{phase}" x="{x:.1f}" y="{y:.1f}" width="{w:.1f}" height="{h}" rx="2"/>{cross}</g>'
    ).format(
        state=state,
        name=fmt.phase(entry["phase"]),
        took=fmt.phase_duration(entry),
        status=entry["status"],
        detail=f" – {entry['detail']}" if entry["detail"] else "",
        phase=style(entry["phase"]),
        x=left,
        y=y,
        w=width,
        h=_BAR,
        cross=cross,
    )


def outages(node: NodeReport) -> list[tuple[float, float]]:
    """Return the start and duration of each outage.

    An upgrade and its rollback share one downtime figure, so with several stops each outage lasts until its last step ends.
    """
    swap = node["swap"] or {"steps": [], "downtime": None}
    steps = [step for step in swap["steps"] if step["started"] is not None and step["status"] != "skipped"]
    down = swap["downtime"] if swap["downtime"] is not None else node["downtime"]
    stops = [index for index, step in enumerate(steps) if (step["name"] or "").startswith(("stop", "undo_stop"))]
    if len(stops) > 1:
        lasts = [*(index - 1 for index in stops[1:]), len(steps) - 1]
        return [
            (steps[stop]["started"], _step_end(steps[last]) - steps[stop]["started"])
            for stop, last in zip(stops, lasts, strict=True)
        ]
    if not steps or not down:
        return []
    return [(steps[stops[0]]["started"] if stops else _step_end(steps[-1]) - down, down)]


def _step_end(step: Facts) -> float:
    return float(step["started"] + (step["seconds"] or 0.0))


def _downtime(node: NodeReport, axis: Axis, y: float) -> Markup:
    """Mark each outage with a horizontal line, and a vertical one that keeps short outages visible."""
    return Markup("").join(_outage(since, took, axis, y) for since, took in outages(node))


def _outage(since: float, took: float, axis: Axis, y: float) -> Markup:
    left = axis.x(since)
    return Markup(
        '<g class="down"><title>down for {took} from {clock} UTC</title>'
        '<rect x="{x:.1f}" y="{top:.1f}" width="2.5" height="{h}" rx="1"/>'
        '<rect x="{x:.1f}" y="{under:.1f}" width="{w:.1f}" height="3.5" rx="1"/></g>'
    ).format(
        took=fmt.seconds(took),
        clock=fmt.clock(since),
        x=left,
        top=y - 4,
        h=_BAR + 8,
        under=y + _BAR + 0.5,
        w=max(axis.x(since + took) - left, 2.0),
    )
