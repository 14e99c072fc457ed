# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Renders junit.xml: a suite per cluster, and a case for each node's phases and outcome.

The last suite has one case for the verdict, so a failed run always fails the pipeline.
"""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Sequence

from . import comparisons, interruptions, out_of_service
from . import formatting as fmt
from .records import NodeReport, Phase, Report
from .status import GOOD, WAITING

_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'
_SKIPPED_STATUSES = (*WAITING, "held")


def junit(report: Report) -> str:
    """Return junit.xml. Characters that XML forbids were removed when the report was built."""
    cases_by_cluster: dict[str, list[ET.Element]] = {}
    for node in report["nodes"]:
        cluster = node["cluster"] or node["name"]
        cases_by_cluster.setdefault(cluster, []).extend(_node_cases(node, cluster))

    root = ET.Element("testsuites", name="dbfleet.upgrade")
    for cluster, cases in cases_by_cluster.items():
        _add_suite(root, cluster, cases)
    _add_suite(root, "fleet", [*_out_of_service_cases(report), _verdict_case(report)])
    _set_totals(root, list(root.iter("testcase")))
    ET.indent(root)
    return _DECLARATION + ET.tostring(root, encoding="unicode", xml_declaration=False) + "\n"


def _add_suite(root: ET.Element, name: str, cases: Sequence[ET.Element]) -> None:
    suite = ET.SubElement(root, "testsuite", name=name)
    suite.extend(cases)
    _set_totals(suite, cases)


def _set_totals(element: ET.Element, cases: Sequence[ET.Element]) -> None:
    failed = [case for case in cases if case.find("failure") is not None]
    skipped = [case for case in cases if case.find("skipped") is not None]
    seconds = sum(float(case.get("time", 0)) for case in cases)
    element.set("tests", str(len(cases)))
    element.set("failures", str(len(failed)))
    element.set("skipped", str(len(skipped)))
    element.set("time", f"{seconds:.3f}")


def _new_case(classname: str, name: str, seconds: float) -> ET.Element:
    """Return a test case that has passed."""
    return ET.Element("testcase", classname=classname, name=name, time=f"{max(seconds, 0.0):.3f}")


def _mark_failed(case: ET.Element, kind: str, message: str) -> None:
    failure = ET.SubElement(case, "failure", type=kind, message=message)
    failure.text = message


def _mark_skipped(case: ET.Element, message: str) -> None:
    ET.SubElement(case, "skipped", message=message)


def _node_cases(node: NodeReport, cluster: str) -> list[ET.Element]:
    classname = f"{cluster}.{node['name']}"
    cases = [_phase_case(entry, classname) for entry in node["timeline"]]
    cases.append(_outcome_case(node, classname))
    return cases


def _phase_case(entry: Phase, classname: str) -> ET.Element:
    name = fmt.phase(entry["phase"])
    seconds = 0.0
    if entry["started"] is not None and entry["ended"] is not None:
        seconds = entry["ended"] - entry["started"]
    case = _new_case(classname, name, seconds)
    if entry["status"] in ("failed", "unfinished"):
        _mark_failed(case, entry["status"], entry["detail"] or f"{name}: {entry['status']}")
    elif entry["status"] == "skipped":
        _mark_skipped(case, entry["detail"] or "")
    return case


def _outcome_case(node: NodeReport, classname: str) -> ET.Element:
    """Return the test case for a node's status."""
    status = node["status"]
    message = fmt.STATUS_LABELS[status]
    if node["reason"]:
        message += f": {node['reason']}"
    case = _new_case(classname, "outcome", 0.0)
    if status in _SKIPPED_STATUSES:
        _mark_skipped(case, message)
    elif status not in GOOD:
        _mark_failed(case, status, message)
    if node["accepted_loss"]:
        ET.SubElement(case, "system-out").text = f"Data: {comparisons.data(node)}"
    return case


def _out_of_service_cases(report: Report) -> list[ET.Element]:
    absent = report["run"]["out_of_service"]
    if not absent:
        return []
    case = _new_case("fleet", "out of service", 0.0)
    message = "\n".join(out_of_service.lines(absent))
    if report["ok"]:  # an earlier run left them, and this one was not asked to return them
        _mark_skipped(case, message)
    else:
        _mark_failed(case, "out_of_service", message)
    return [case]


def _verdict_case(report: Report) -> ET.Element:
    case = _new_case("fleet", "verdict", report["run"]["seconds"] or 0.0)
    if not report["ok"]:
        _mark_failed(case, "verdict", report["verdict"])
    elif interruptions.hosts(report["nodes"]):
        ET.SubElement(case, "system-out").text = report["verdict"]
    return case
