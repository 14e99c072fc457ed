# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders the timeline of a large fleet: the first failed nodes, and a bar for each wave that ran."""

from __future__ import annotations

import math
from collections.abc import Sequence

from markupsafe import Markup

from ...module_utils._text import plural
from . import formatting as fmt
from . import timeline
from .records import NodeReport, Report
from .status import FAILURES, STATUSES

# With more waves, neighbors share a row.
_MAX_ROWS = 12

# Not Markup, whose escaping is slow for a thousand bars: the fields are numbers and our own words.
_BAR = (
    '<rect class="wave-bar tone-{tone}" x="{x:.1f}" y="{y:.1f}" width="{w:.1f}" height="{h}" rx="2">'
    "<title>{title}</title></rect>"
)

Wave = Sequence[NodeReport]


def failed_nodes(nodes: Sequence[NodeReport]) -> list[NodeReport]:
    """Return the nodes that get a row of their own."""
    failed = [node for node in nodes if node["status"] in FAILURES and timeline.wave_phases([node])]
    return failed[: fmt.MANY]


def wave_chart(report: Report, geometry: timeline.Geometry) -> Markup:
    """Return the drawing, or nothing if no wave ran."""
    nodes = report["nodes"]
    waves = _waves(nodes)
    if not waves:
        return Markup("")
    axis = timeline.time_axis(nodes, report["run"]["ended"], geometry)

    rows = []
    top: float = timeline.HEADER_HEIGHT
    for node in failed_nodes(nodes):
        rows.append(timeline.node_row(node, axis, top))
        top += geometry.row
    per_row = math.ceil(len(waves) / _MAX_ROWS)
    for first in range(0, len(waves), per_row):
        rows.append(_row(waves[first : first + per_row], axis, top))
        top += geometry.row

    height = top + timeline.BOTTOM_MARGIN
    return timeline.SVG.format(
        name=geometry.name,
        width=geometry.width,
        height=height,
        desc=f"{plural(len(waves), 'wave')} over {fmt.seconds(axis.seconds)}, from {fmt.timestamp(axis.start)}.",
        body=Markup("").join([*timeline.axis_ticks(axis, height), *rows]),
    )


def _waves(nodes: Sequence[NodeReport]) -> list[Wave]:
    """Return the nodes that took part in each wave."""
    by_number: dict[int, list[NodeReport]] = {}
    for node in nodes:
        if node["wave"] and timeline.wave_phases([node]):
            by_number.setdefault(node["wave"], []).append(node)
    return [by_number[number] for number in sorted(by_number)]


def _worst_status(nodes: Sequence[NodeReport]) -> str:
    return min((node["status"] for node in nodes), key=STATUSES.index)


def _row(waves: Sequence[Wave], axis: timeline.Axis, top: float) -> Markup:
    nodes: list[NodeReport] = []
    for wave in waves:
        nodes += wave
    noun = "wave" if len(waves) == 1 else "waves"
    label = timeline.RowLabel(f"{noun} {fmt.wave_span(nodes)}", _worst_status(nodes), plural(len(nodes), "node"))
    # Narrow bars overlap, and the last one drawn stays visible.
    worst_last = sorted(waves, key=lambda wave: STATUSES.index(_worst_status(wave)), reverse=True)
    bars = [_bar(wave, axis, top) for wave in worst_last]
    return timeline.labeled_row(label, bars, axis.geometry, top)


def _bar(wave: Wave, axis: timeline.Axis, top: float) -> Markup:
    start, end = timeline.time_span(timeline.wave_phases(wave), axis)
    left = axis.x(start)
    svg = _BAR.format(
        tone=fmt.tone(_worst_status(wave)),
        x=left,
        y=axis.geometry.bar_top(top),
        w=max(axis.x(end) - left, timeline.MIN_BAR_WIDTH),
        h=timeline.BAR_HEIGHT,
        title=f"wave {wave[0]['wave']}: {plural(len(wave), 'node')} in {fmt.seconds(end - start)}",
    )
    return Markup(svg)
