# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Labels the overall result at the top of report.html and report.md."""

from __future__ import annotations

from typing import TypedDict

from . import clients, interruptions
from . import formatting as fmt
from .records import Report
from .status import is_dry, is_provisional, is_refused, missed_deadline


class Banner(TypedDict):
    """The overall result."""

    word: str
    tone: str  # the color class
    icon: str


def banner(report: Report) -> Banner:
    """Return the label, color class and icon of the overall result."""
    if interruptions.hosts(report["nodes"]):
        return Banner(word=interruptions.TITLE, tone="warn" if report["ok"] else "bad", icon="bad")
    if report["ok"] and report["run"]["out_of_service"]:
        return Banner(word="Needs attention", tone="warn", icon="held")
    if report["ok"]:
        return _banner_of_success(report)
    if is_provisional(report["plan"], report["nodes"]):
        return Banner(word="No result yet", tone="warn", icon="ask")
    if report["outcome"] == "unfinished":
        return Banner(word="Not finished", tone="warn", icon="wait")
    if is_refused(report["plan"]):
        return Banner(word="Refused", tone="warn", icon="stop")
    if not report["nodes"]:
        return Banner(word="Nothing was done", tone="bad", icon="bad")
    if any(fmt.tone(status) == "bad" for status in report["totals"]["status"]):
        return Banner(word="Needs attention", tone="bad", icon="bad")
    return Banner(word="Needs attention", tone="warn", icon="held")


def _banner_of_success(report: Report) -> Banner:
    counts = report["totals"]["status"]
    if is_dry(report["run"]):
        word = "Check mode" if report["run"]["check"] else "Plan only"
        return Banner(word=word, tone="wait", icon="wait")
    if report["clients"]:
        return Banner(word=clients.TITLE, tone="warn", icon="ask")
    if counts.get("waiting"):
        return Banner(word="Action required", tone="wait", icon="wait")
    if any(missed_deadline(node) for node in report["nodes"]):
        return Banner(word="Paused for the deadline", tone="wait", icon="wait")
    if counts.get("later"):
        return Banner(word="Paused", tone="good", icon="ok")
    return Banner(word="Succeeded", tone="good", icon="ok")
