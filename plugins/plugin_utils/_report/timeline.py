# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders the timeline as inline SVG: a row per node, a bar per phase, with downtime and waves.

A wide and a narrow layout keep the text legible on any screen. Colors come from the page's style sheet.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import NamedTuple

from markupsafe import Markup

from ...module_utils._text import plural
from . import formatting as fmt
from .normalize import HOOKS, PHASES
from .records import NodeReport, Phase, Report, SwapStepReport
from .status import took_its_turn

# Tick intervals in seconds.
_TICKS = (0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400)
_MIN_AXIS_SECONDS = 0.1

# Phases that belong to a node's wave; the earlier ones are done for all nodes together.
_WAVE_PHASES = (*PHASES[PHASES.index("backup") :], *HOOKS)
_PHASE_CLASSES = {"unfinished": "open", "failed": "bad"}

# Lengths in SVG units.
HEADER_HEIGHT = 44
BOTTOM_MARGIN = 6
BAR_HEIGHT = 11
MIN_BAR_WIDTH = 2.0
_WAVE_LABEL_WIDTH = 46
_WAVE_NUMBER_WIDTH = 14

SVG = Markup(
    '<svg class="timeline {name}" viewBox="0 0 {width:.0f} {height:.0f}" role="img" aria-labelledby="tl-{name} td-{name}">'
    '<title id="tl-{name}">Timeline of the run</title><desc id="td-{name}">{desc}</desc>{body}</svg>'
)
_BAND = Markup(
    '<g class="wave {parity}"><title>wave {wave}</title><rect x="{x:.1f}" y="6" width="{w:.1f}" height="{h:.1f}" rx="4"/>'
    '<text x="{mid:.1f}" y="19" text-anchor="middle">{label}</text></g>'
)
_TICK = Markup(
    '<g class="tick"><line x1="{x:.1f}" x2="{x:.1f}" y1="38" y2="{bottom:.1f}"/>'
    '<text x="{x:.1f}" y="33" text-anchor="{anchor}">{label}</text></g>'
)
_ROW = Markup(
    '<g class="row"><line class="rule" x1="0" x2="{width:.0f}" y1="{rule:.1f}" y2="{rule:.1f}"/>'
    '<g class="tone-{tone}"><title>{full}: {word}</title><circle cx="6" cy="{dot:.1f}" r="4"/>'
    '<text class="name" x="16" y="{text:.1f}">{label}</text></g>{bars}'
    '<text class="down-text" x="{right:.1f}" y="{text:.1f}" text-anchor="end">{down}</text></g>'
)
_PHASE = Markup(
    '<g class="phase {state}"><title>{name}: {took}, {status}{detail}</title>'
    '<rect class="ph-{phase}" x="{x:.1f}" y="{y:.1f}" width="{w:.1f}" height="{h}" rx="2"/>{cross}</g>'
)
_CROSS = Markup('<path class="cross" d="M{x:.1f} {y:.1f}l6 6m0 -6l-6 6"/>')
_OUTAGE = Markup(
    '<g class="down"><title>down for {took} from {clock} UTC</title>'
    '<rect x="{x:.1f}" y="{top:.1f}" width="2.5" height="{h}" rx="1"/>'
    '<rect x="{x:.1f}" y="{under:.1f}" width="{w:.1f}" height="3.5" rx="1"/></g>'
)


@dataclasses.dataclass(frozen=True)
class Geometry:
    """A layout in SVG units."""

    name: str
    width: float
    left: float  # the margins of the plot area
    right: float
    row: float  # a row's height
    label_above: bool  # a node's name stands above its bars, and not beside them
    letters: int  # of a node's name, at most
    ticks: int  # intervals on the axis, at most

    @property
    def plot(self) -> float:
        """Return the width of the plot area."""
        return self.width - self.left - self.right

    def bar_top(self, row_top: float) -> float:
        """Return the upper edge of a row's bars."""
        if self.label_above:
            return row_top + 22
        return row_top + (self.row - BAR_HEIGHT) / 2


WIDE = Geometry("wide", width=1040, left=206, right=104, row=27, label_above=False, letters=26, ticks=9)
NARROW = Geometry("narrow", width=350, left=2, right=8, row=44, label_above=True, letters=30, ticks=4)


@dataclasses.dataclass(frozen=True)
class Axis:
    """The common time axis."""

    start: float
    end: float
    geometry: Geometry

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def x(self, moment: float) -> float:
        """Return the coordinate of a timestamp. One outside the axis gets the nearer end."""
        share = (moment - self.start) / self.seconds
        return self.geometry.left + self.geometry.plot * min(max(share, 0.0), 1.0)

    @property
    def step(self) -> float:
        """Return the distance between ticks, in seconds."""
        for interval in _TICKS:
            if self.seconds / interval <= self.geometry.ticks:
                return interval
        return self.seconds


class RowLabel(NamedTuple):
    """The texts beside a row's bars."""

    name: str
    status: str
    remark: str


class Outage(NamedTuple):
    """A time in which a node's server was down."""

    start: float
    seconds: float


def timeline(report: Report, geometry: Geometry) -> Markup:
    """Return the drawing, or nothing when no phase of any node was timed."""
    nodes = [node for node in report["nodes"] if timed_phases(node)]
    if not nodes:
        return Markup("")
    nodes.sort(key=_row_order)
    axis = time_axis(nodes, report["run"]["ended"], geometry)
    height = HEADER_HEIGHT + geometry.row * len(nodes) + BOTTOM_MARGIN
    parts = [*_wave_bands(nodes, axis, height), *axis_ticks(axis, height)]
    for index, node in enumerate(nodes):
        parts.append(node_row(node, axis, HEADER_HEIGHT + geometry.row * index))
    return SVG.format(
        name=geometry.name,
        width=geometry.width,
        height=height,
        desc=_description(nodes, axis),
        body=Markup("").join(parts),
    )


def style(phase: str | None) -> str:
    """Return the name of a phase's color in the style sheet and the legend."""
    if phase in HOOKS:
        return "hook"
    if phase in PHASES:
        return str(phase)
    return "other"


def timed_phases(node: NodeReport) -> list[Phase]:
    """Return a node's phases that have a start or end time."""
    return [entry for entry in node["timeline"] if entry["started"] is not None or entry["ended"] is not None]


def start_time(entry: Phase) -> float:
    """Return a phase's start time, or its end time if the start is unknown."""
    if entry["started"] is None:
        return entry["ended"] or 0.0
    return entry["started"]


def _end_time(entry: Phase, axis: Axis) -> float:
    """Return a phase's end time. An unfinished phase extends to the end of the axis."""
    return axis.end if entry["ended"] is None else entry["ended"]


def step_start(step: SwapStepReport) -> float:
    """Return the start time of a swap's step that has started."""
    return step["started"] or 0.0


def step_end(step: SwapStepReport) -> float:
    """Return the end time of a swap's step that has started."""
    return step_start(step) + (step["seconds"] or 0.0)


def outages(node: NodeReport) -> list[Outage]:
    """Return the outages of a node's swap."""
    swap = node["swap"]
    if not swap:
        return []
    steps = [step for step in swap["steps"] if step["started"] is not None and step["status"] != "skipped"]
    stop_positions = [position for position, step in enumerate(steps) if _is_stop(step)]
    if len(stop_positions) > 1:
        # An upgrade and its rollback share one downtime figure, so the steps must show how long each outage was.
        return _outages_between_stops(steps, stop_positions)

    downtime = node["downtime"] if swap["downtime"] is None else swap["downtime"]
    if not steps or not downtime:
        return []
    if stop_positions:
        stop = steps[stop_positions[0]]
        return [Outage(step_start(stop), downtime)]
    return [Outage(step_end(steps[-1]) - downtime, downtime)]


def _is_stop(step: SwapStepReport) -> bool:
    name = step["name"] or ""
    return name.startswith(("stop", "undo_stop"))


def _outages_between_stops(steps: Sequence[SwapStepReport], stop_positions: Sequence[int]) -> list[Outage]:
    """Return an outage for each stop. It lasts until the last step before the next stop ends."""
    next_positions = [*stop_positions[1:], len(steps)]
    spans = []
    for position, next_position in zip(stop_positions, next_positions, strict=True):
        start = step_start(steps[position])
        last_step = steps[next_position - 1]
        spans.append(Outage(start, step_end(last_step) - start))
    return spans


def _row_order(node: NodeReport) -> tuple[bool, int, float]:
    """Return the sort key of a row: by wave, with nodes without one last, and then by the start of the first phase."""
    wave = node["wave"] or 0
    first_phase = timed_phases(node)[0]
    return not wave, wave, start_time(first_phase)


def time_axis(nodes: Sequence[NodeReport], run_ended: float | None, geometry: Geometry) -> Axis:
    """Return the axis that spans all phases. An unfinished phase extends it to the end of the run."""
    phases = []
    for node in nodes:
        phases += timed_phases(node)
    starts = [start_time(entry) for entry in phases]
    ends = [entry["ended"] for entry in phases if entry["ended"] is not None]
    if run_ended and any(entry["ended"] is None for entry in phases):
        ends.append(run_ended)
    start = min(starts)
    end = max(*starts, *ends, start + _MIN_AXIS_SECONDS)
    return Axis(start, end, geometry)


def _description(nodes: Sequence[NodeReport], axis: Axis) -> str:
    """Describe the timeline for screen readers."""
    rows = [f"{node['name']}: {fmt.STATUS_LABELS[node['status']]}, down for {fmt.downtime(node)}" for node in nodes]
    return (
        f"{plural(len(nodes), 'node')} over {fmt.seconds(axis.seconds)}, from {fmt.timestamp(axis.start)}. "
        f"{'; '.join(rows)}. The phases are in the details of each node."
    )


def wave_phases(nodes: Iterable[NodeReport]) -> list[Phase]:
    """Return the timed phases that nodes went through in their wave."""
    phases = []
    for node in nodes:
        if took_its_turn(node):
            phases += [entry for entry in timed_phases(node) if entry["phase"] in _WAVE_PHASES]
    return phases


def time_span(phases: Sequence[Phase], axis: Axis) -> tuple[float, float]:
    """Return when the first of some phases started, and the last one ended."""
    return min(start_time(entry) for entry in phases), max(_end_time(entry, axis) for entry in phases)


def _wave_bands(nodes: Sequence[NodeReport], axis: Axis, height: float) -> list[Markup]:
    """Return a band for each wave, spanning its phases. The nodes are sorted by wave."""
    bands = []
    for wave, members in groupby(nodes, key=lambda node: node["wave"]):
        phases = wave_phases(members)
        if wave and phases:
            start, end = time_span(phases, axis)
            left = axis.x(start)
            right = axis.x(end)
            bands.append(_band(wave, left, max(right - left, MIN_BAR_WIDTH), height))
    return bands


def _band(wave: int, left: float, width: float, height: float) -> Markup:
    if width > _WAVE_LABEL_WIDTH:
        label = f"wave {wave}"
    elif width > _WAVE_NUMBER_WIDTH:
        label = str(wave)
    else:
        label = ""
    parity = "odd" if wave % 2 else "even"
    return _BAND.format(wave=wave, parity=parity, x=left, w=width, h=height - 8, mid=left + width / 2, label=label)


def axis_ticks(axis: Axis, height: float) -> list[Markup]:
    # The addition keeps a tick at the very end from being lost to a rounding error.
    intervals = int(axis.seconds / axis.step + 1e-9)
    ticks = []
    for index in range(intervals + 1):
        elapsed = index * axis.step
        anchor = "start" if index == 0 else "middle"
        x = axis.x(axis.start + elapsed)
        ticks.append(_TICK.format(x=x, bottom=height - 4, anchor=anchor, label=_tick_label(elapsed)))
    return ticks


def _tick_label(elapsed: float) -> str:
    if elapsed == 0:
        return "0"
    if elapsed < 60:
        return f"{elapsed:g} s"
    return fmt.seconds(elapsed)


def node_row(node: NodeReport, axis: Axis, top: float) -> Markup:
    """Return a node's name, its bars and its downtime."""
    bar_top = axis.geometry.bar_top(top)
    bars = [_phase_bar(entry, axis, bar_top) for entry in timed_phases(node) if entry["status"] != "skipped"]
    bars += [_outage_mark(outage, axis, bar_top) for outage in outages(node)]
    downtime = ""
    if node["downtime"] is not None:
        downtime = f"{fmt.downtime(node).replace('at least', '≥')} down"
    return labeled_row(RowLabel(node["name"], node["status"], downtime), bars, axis.geometry, top)


def labeled_row(label: RowLabel, bars: Sequence[Markup], geometry: Geometry, top: float) -> Markup:
    """Return a row of the drawing."""
    baseline = top + 15 if geometry.label_above else geometry.bar_top(top) + 10
    return _ROW.format(
        width=geometry.width,
        rule=top,
        dot=baseline - 4,
        text=baseline,
        right=geometry.width - 2,
        tone=fmt.tone(label.status),
        full=label.name,
        word=fmt.STATUS_LABELS[label.status],
        label=fmt.shortened(label.name, geometry.letters),
        bars=Markup("").join(bars),
        down=label.remark,
    )


def _phase_bar(entry: Phase, axis: Axis, top: float) -> Markup:
    """Return the bar of a phase, with a cross behind it if the phase failed."""
    left = axis.x(start_time(entry))
    right = axis.x(_end_time(entry, axis))
    width = max(right - left, MIN_BAR_WIDTH)
    cross = Markup("")
    if entry["status"] == "failed":
        cross = _CROSS.format(x=left + width + 3, y=top + 3)
    return _PHASE.format(
        state=_PHASE_CLASSES.get(entry["status"], "fine"),
        name=fmt.phase(entry["phase"]),
        took=fmt.phase_duration(entry),
        status=entry["status"],
        detail=f" – {entry['detail']}" if entry["detail"] else "",
        phase=style(entry["phase"]),
        x=left,
        y=top,
        w=width,
        h=BAR_HEIGHT,
        cross=cross,
    )


def _outage_mark(outage: Outage, axis: Axis, bar_top: float) -> Markup:
    """Mark an outage with a horizontal line, and a vertical one that keeps a short outage visible."""
    left = axis.x(outage.start)
    right = axis.x(outage.start + outage.seconds)
    return _OUTAGE.format(
        took=fmt.seconds(outage.seconds),
        clock=fmt.clock(outage.start),
        x=left,
        top=bar_top - 4,
        h=BAR_HEIGHT + 8,
        under=bar_top + BAR_HEIGHT + 0.5,
        w=max(right - left, MIN_BAR_WIDTH),
    )
