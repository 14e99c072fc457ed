# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Draws the steps of a node's version swap for report.html: a bar for each step, with the downtime shaded."""

from __future__ import annotations

from typing import NamedTuple

from markupsafe import Markup

from . import formatting as fmt
from .records import NodeReport, SwapStepReport
from .timeline import outages, step_end, step_start

_STEP_TONES = {"ok": "good", "done": "good", "skipped": "wait", None: "good"}

# A row's drawing is 100 units wide and 12 high.
_DRAWING = Markup('<svg class="fall" viewBox="0 0 100 12" preserveAspectRatio="none" aria-hidden="true">{}{}</svg>')
_RECTANGLE = Markup('<rect class="{}" x="{:.2f}" y="{}" width="{:.2f}" height="{}"/>')
_WIDTH = 100
_ROW_HEIGHT = 12
_BAR_TOP = 2
_BAR_HEIGHT = 8
# These keep a short step visible, even at the right edge.
_MIN_BAR_WIDTH = 0.8
_MAX_BAR_X = 99.2
_MIN_SECONDS = 0.001


class StepRow(NamedTuple):
    """One step in the table of a swap."""

    name: str
    status: str | None
    tone: str
    seconds: float | None
    at: str  # the time since the first step started
    drawing: str


class _Axis(NamedTuple):
    """The time that a swap's steps span."""

    start: float
    seconds: float


def swap_steps(node: NodeReport) -> list[StepRow]:
    """Return the steps of a node's swap, each with its bar on their common axis."""
    if not node["swap"]:
        return []
    steps = node["swap"]["steps"]
    started = [step for step in steps if step["started"] is not None]
    start = min((step_start(step) for step in started), default=0.0)
    end = max((step_end(step) for step in started), default=0.0)
    axis = _Axis(start, max(end - start, _MIN_SECONDS))

    shading = Markup("")
    for outage in outages(node):
        shading += _rectangle("window", outage.start, outage.seconds, axis, top=0, height=_ROW_HEIGHT)
    return [_step_row(step, axis, shading) for step in steps]


def _step_row(step: SwapStepReport, axis: _Axis, shading: Markup) -> StepRow:
    tone = _STEP_TONES.get(step["status"], "bad")
    if step["started"] is None:
        offset = "–"
        drawing = ""
    else:
        css_class = "bar bad" if tone == "bad" else "bar"
        rectangle = _rectangle(css_class, step["started"], step["seconds"] or 0, axis, top=_BAR_TOP, height=_BAR_HEIGHT)
        offset = f"+{step['started'] - axis.start:.2f} s"
        drawing = _DRAWING.format(shading, rectangle)
    return StepRow(fmt.swap_step(step["name"]), step["status"], tone, step["seconds"], offset, drawing)


def _rectangle(css_class: str, start: float, seconds: float, axis: _Axis, top: int, height: int) -> Markup:
    """Return the rectangle for a span of time, kept inside the drawing."""
    x = _WIDTH * (start - axis.start) / axis.seconds
    x = min(max(x, 0.0), _MAX_BAR_X)
    width = max(_WIDTH * seconds / axis.seconds, _MIN_BAR_WIDTH)
    width = min(width, _WIDTH - x)
    return _RECTANGLE.format(css_class, x, top, width, height)
