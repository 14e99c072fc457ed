# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the playbooks backup and restore, and reads their results."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import couchdb_fleet as couchdb
from conftest import Fleet
from runs import Json, Run

DIRECTORY = "/var/backups"
RESTORE: dict[str, Any] = {"playbook": "restore", "fleet_hosts": "all"}
ACCEPTED: dict[str, Any] = {**RESTORE, "fleet_accept": "restore-replaces"}
INCOMPLETE = "cluster-incomplete"
Start = Callable[..., Any]


def accepting(*ids: str) -> dict[str, Any]:
    """Return the variables of a restore with further decisions."""
    return {**RESTORE, "fleet_accept": ",".join(["restore-replaces", *ids])}


def result(run: Run, name: str = "restore") -> Json:
    return json.loads((run.reports / f"{name}.json").read_text(encoding="utf-8"))


def column(run: Run, key: str) -> list[Any]:
    return [node[key] for node in result(run)["nodes"]]


def causes(run: Run) -> list[str]:
    assert run.code != 0, run.text
    return column(run, "cause")


def back_up(one: Fleet) -> str:
    run = one.run(playbook="backup")
    assert run.code == 0, run.text
    return result(run, "backup")["run"]


def start_couchdb(fleet: Start, *options: str) -> couchdb.Cluster:
    variables = {"fleet_rollback_package": couchdb.package(couchdb.OLD), "fleet_backup_dir": DIRECTORY}
    return fleet("--product", "couchdb", "--nodes", "3", *options, kind=couchdb.Cluster, **variables)


def restore_again(one: Fleet, **variables: Any) -> Run:
    """Restore a stopped server whose last restore has finished, with the decision that the refusal offers."""
    refused = one.run(**ACCEPTED, **variables)
    assert set(causes(refused)) == {"restore-repeated"}
    return one.run(**RESTORE, **variables, fleet_accept=refused.offered("fleet_accept"))


def blockers(run):
    return {finding.get("kind") or finding["id"]: finding["message"] for finding in column(run, "findings")[0]}


def step_with(run, text):
    [step] = [step for step in column(run, "next_steps")[0] if text in step]
    return step


def restore_default(one, expected):
    run = one.run(**ACCEPTED)
    assert (run.code, column(run, "backup")) == (0, [expected]), run.text
