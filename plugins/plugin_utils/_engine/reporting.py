# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes report.json, report.html, report.md and junit.xml, and prints the summary. Check mode writes nothing.

A failed run is no error here: each function returns ok, outcome and the other results of its step.
"""

from __future__ import annotations

import glob
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible.module_utils.common.validation import check_type_path

from .._ansible import console
from .._records import Facts, Result
from .._report import files, fold
from .._report.artifacts import artifact, unpack
from .._report.decisions import decisions
from .._report.merge import merge
from .._report.model import build, load
from .._report.records import Report
from .._report.run_info import with_defaults
from .._report.sanitize import to_builtin
from .._report.status import FAILURES
from .._report.summary import summary

COLLECTION = Path(__file__).resolve().parents[3]


def write_run(
    dest: str,
    check_mode: bool,
    run: Facts,
    plan: Facts,
    nodes: Sequence[Facts],
    accept: Sequence[str] = (),
    is_quiet: bool = False,
) -> Result:
    """Write the report of this run. accept has the entries of fleet_accept, which the summary's suggestion repeats."""
    report = build(with_defaults(to_builtin(run), time.time(), COLLECTION), plan, nodes)
    html = _write(dest, check_mode, _all_texts(report))
    if not is_quiet:
        _show_summary(report, html, plan_shown=bool(plan), accept=accept)
    # A run writes such a report before every wave, and publishes none of them.
    is_interim = report["run"]["unfinished"] and plan
    if is_interim:
        return _result(report, {}, is_quiet)
    return _result(report, artifact(report, to_builtin(plan)), is_quiet)


def write_merged(dest: str, check_mode: bool, sources: Sequence[Any]) -> Result:
    """Write one report from those of earlier jobs."""
    reports = []
    for source in to_builtin(sources):
        reports += _load_all(source)
    report = merge(reports)
    html = _write(dest, check_mode, _all_texts(report))
    _show_summary(report, html)
    return _result(report, artifact(report, None))


def render_again(dest: str, check_mode: bool) -> Result:
    """Write the other files from the report.json in dest, which is not modified."""
    json_path = _directory(dest) / files.JSON
    report = load(files.read(json_path), str(json_path))
    html = _write(dest, check_mode, files.rendered(report))
    _show_summary(report, html)
    return _result(report, {})


def _directory(dest: str) -> Path:
    return Path(check_type_path(dest)).absolute()


def _all_texts(report: Report) -> dict[str, str]:
    return {**files.rendered(report), files.JSON: files.dumped(report, is_indented=not fold.is_large(report["nodes"]))}


def _write(dest: str, check_mode: bool, texts: dict[str, str]) -> str | None:
    """Write files by name, and return the path of report.html; or None in check mode."""
    if check_mode:
        return None
    directory = _directory(dest)
    files.write(directory, texts)
    return str(directory / files.HTML)


def _show_summary(report: Report, html: str | None, plan_shown: bool = False, accept: Sequence[str] = ()) -> None:
    is_compact = console.is_compact()
    console.show(
        summary(report, html, plan_shown=plan_shown, is_compact=is_compact, decisions=decisions(report, accept))
    )


def _result(report: Report, published: Facts, is_quiet: bool = False) -> Result:
    return {
        "quiet": is_quiet,  # for the callback
        "ok": report["ok"],
        "outcome": report["outcome"],
        "failed_nodes": [node["name"] for node in report["nodes"] if node["status"] in FAILURES],
        "verdict": report["verdict"],
        "artifact": published,
    }


def _load_all(source: Any) -> list[Report]:
    """Return the reports of a job artifact, a file, a report directory or a glob pattern."""
    if not isinstance(source, str):
        return [load(unpack(source, "report"), "A job artifact")]
    reports = []
    for path in _matching_paths(Path(source).expanduser()):
        json_path = path / files.JSON if path.is_dir() else path
        reports.append(load(files.read(json_path), str(path)))
    return reports


def _matching_paths(pattern: Path) -> list[Path]:
    """Return the path itself if it exists, or else the paths that it matches as a glob pattern."""
    if pattern.exists():
        return [pattern]
    matches = sorted(Path(match) for match in glob.glob(str(pattern)))
    if not matches:
        return [pattern]  # reading it fails with the name that was given
    return matches
