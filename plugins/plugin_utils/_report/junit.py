# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders junit.xml: a suite per cluster, and a case for each node's phases and outcome.

The last suite has one case for the verdict, so a failed run always fails the pipeline.
"""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Sequence

from .._records import Facts
from . import formatting as fmt
from .records import NodeReport, Report
from .status import GOOD, WAITING

_SKIPPED = (*WAITING, "held")


def junit(report: Report) -> str:
    """Return junit.xml. Characters that XML forbids were removed when the report was built."""
    clusters: dict[str, list[NodeReport]] = {}
    for node in report["nodes"]:
        clusters.setdefault(node["cluster"] or node["name"], []).append(node)
    root = ET.Element("testsuites", name="dbfleet.upgrade")
    for cluster, nodes in clusters.items():
        _suite(root, cluster, [case for node in nodes for case in _cases(node, cluster)])
    _suite(root, "fleet", [_verdict(report)])
    _count(root, list(root.iter("testcase")))
    ET.indent(root)
    return ET.tostring(root, encoding="unicode", xml_declaration=False).join(
        ('<?xml version="1.0" encoding="UTF-8"?>\n', "\n")
    )


def _suite(root: ET.Element, name: str, cases: Sequence[ET.Element]) -> None:
    suite = ET.SubElement(root, "testsuite", name=name)
    suite.extend(cases)
    _count(suite, cases)


def _count(element: ET.Element, cases: Sequence[ET.Element]) -> None:
    """Set the totals of a suite."""
    element.set("tests", str(len(cases)))
    element.set("failures", str(sum(case.find("failure") is not None for case in cases)))
    element.set("skipped", str(sum(case.find("skipped") is not None for case in cases)))
    element.set("time", f"{sum(float(case.get('time', 0)) for case in cases):.3f}")


def _case(
    classname: str, name: str, seconds: float, failure: tuple[str, str] | None = None, skipped: str | None = None
) -> ET.Element:
    """Return a test case. failure is its type and message."""
    case = ET.Element("testcase", classname=classname, name=name, time=f"{max(seconds, 0.0):.3f}")
    if failure:
        ET.SubElement(case, "failure", type=failure[0], message=failure[1]).text = failure[1]
    elif skipped is not None:
        ET.SubElement(case, "skipped", message=skipped)
    return case


def _cases(node: NodeReport, cluster: str) -> list[ET.Element]:
    classname = f"{cluster}.{node['name']}"
    return [*(_phase(entry, classname) for entry in node["timeline"]), _outcome(node, classname)]


def _phase(entry: Facts, classname: str) -> ET.Element:
    name, detail = fmt.phase(entry["phase"]), entry["detail"] or ""
    timed = entry["started"] is not None and entry["ended"] is not None
    seconds = entry["ended"] - entry["started"] if timed else 0.0
    if entry["status"] in ("failed", "unfinished"):
        return _case(classname, name, seconds, failure=(entry["status"], detail or f"{name}: {entry['status']}"))
    return _case(classname, name, seconds, skipped=detail if entry["status"] == "skipped" else None)


def _outcome(node: NodeReport, classname: str) -> ET.Element:
    """Return the test case for a node's status."""
    status = node["status"]
    message = fmt.STATUS_LABELS[status] + (f": {node['reason']}" if node["reason"] else "")
    if status in GOOD:
        return _case(classname, "outcome", 0.0)
    if status in _SKIPPED:
        return _case(classname, "outcome", 0.0, skipped=message)
    return _case(classname, "outcome", 0.0, failure=(status, message))


def _verdict(report: Report) -> ET.Element:
    seconds = report["run"]["seconds"] or 0.0
    return _case("fleet", "verdict", seconds, failure=None if report["ok"] else ("verdict", report["verdict"]))
