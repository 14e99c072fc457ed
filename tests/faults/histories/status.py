# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a strict run of the playbook status with the model."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from runs import FindingId, Run

from histories.model import Model

FINDINGS = {
    "consistent": [],
    "replaced": [FindingId("package-mismatch")],
    "downgraded": [FindingId("change-undone")],
    "bypassed": [FindingId("change-bypassed")],
    "stranded": [FindingId("data-stranded")],
}


def require_agreement(run: Run, model: Model) -> None:
    nodes = _nodes(run, model)
    for name, node in nodes.items():
        assert node["state"] in model.states(), f"{name} must be {model.states()}: {node}"
        expected = _expected(model, name, node["state"])
        shown = {key: node[key] for key in expected} | {"drift": [one["id"] for one in node["drift"]]}
        wrong = [f"{key} is {shown[key]!r} instead of {one!r}" for key, one in expected.items() if shown[key] != one]
        assert not wrong, f"status of {name}: {wrong}: {node}"
    is_consistent = all(node["state"] == "consistent" for node in nodes.values())
    assert (run.code == 0) == is_consistent, f"exit code {run.code}: {run.output}"


def require_interruption(run: Run, model: Model, unfinished: Collection[str]) -> None:
    """A swap may still be running, so the versions are open. But our own change must not count as another owner's."""
    for name, node in _nodes(run, model).items():
        assert node["state"] in {"unfinished", "consistent", *model.states()}, f"{name} is only interrupted: {node}"
        if name in unfinished:
            assert node["unfinished"] and run.code != 0, f"{name} has an unfinished change: {node}"


def _nodes(run: Run, model: Model) -> dict[str, dict[str, Any]]:
    nodes = {node["name"]: node for node in run.status_nodes}
    return {name: nodes[name] for name in model.versions}


def _expected(model: Model, name: str, state: str) -> dict[str, object]:
    drift, running = model.drift, model.versions[name]
    expected = {
        "installed_version": drift.installed if drift else running,
        "running_version": running,
        "survives_restart": not drift or (drift.installed == running and drift.is_readable),
        "drift": FINDINGS[state],
        "unfinished": [],
        "health": "ok" if state in ("consistent", "bypassed") else "degraded" if model.serves else "down",
    }
    if state == "downgraded":
        expected["rollback_to"] = model.previous if "rollback" in model.remedies() else ""
    elif not drift and running == model.path[-1]:
        expected["rollback_to"] = model.previous
    return expected
