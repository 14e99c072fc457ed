# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the modules and functions of the role cloudant_to_new_cluster in its order, without ansible-playbook."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from importlib import import_module
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import (
    batch,
    findings,
    hosts,
    results,
    state,
)

Json = dict[str, Any]


def options(server: Any) -> Json:
    return {"host": "127.0.0.1", "port": server.port, "username": server.user, "password": server.password}


def module(name: str, check_mode: bool = False, may_fail: bool = False, **arguments: Any) -> Json:
    result = execute(
        import_module(f"ansible_collections.dbfleet.upgrade.plugins.modules.couchdb_{name}"), arguments, check_mode
    )
    assert may_fail or not result.get("failed"), result["msg"]
    return result


@dataclass
class Run:
    status: str
    scene: Json
    findings: dict[str, str]
    objection: str = ""
    detail: str = ""
    record: Json = field(default_factory=dict)


class Migration:
    """A migration between two loopback servers; `stored` is its state file."""

    def __init__(self, old: Any, new: Any) -> None:
        self.sides = {"source": options(old), "target": options(new)}
        self.stored: Json = {}

    def call(self, name: str, **arguments: Any) -> Json:
        return module(name, **self.sides, **arguments)

    def query(self, side: str, patterns: list[str]) -> Json:
        since = state.sequences(state.load(self.stored), side)
        migrated = list(state.load(self.stored)["databases"]) if side == "target" else []
        arguments = {"details": patterns, "since": since, "migrated": migrated, "digest_key": "key-of-this-run"}
        return module("info", may_fail=True, **self.sides[side], **arguments)

    def run(self, step: str, patterns: str = "*", accept: str = "") -> Run:
        """Run up to a step: plan, copy, compare or finish."""
        old, new = (self.query(side, patterns.split()) for side in self.sides)
        urls = [hosts.url(side) for side in self.sides.values()]
        request = {"patterns": patterns.split(), "urls": urls, "finish": step == "finish", "accept": accept}
        scene = batch.plan_batch(state.load(self.stored), old, new, request)
        if since := scene["source_since"]:
            inspected = self.call("compare", databases=list(since), source_since=since)["databases"]
            request["unreplicated"] = {name: result["unreplicated"] for name, result in inspected.items()}
            scene = batch.plan_batch(state.load(self.stored), old, new, request)
        found = findings.preflight(scene, old, new, [{"problems": []}] * 2)
        messages = {one["id"]: f"{one['message']}. {one['remedy']}" for one in found}
        if any(
            one["severity"] == "error" or (one["severity"] == "blocker" and one["id"] not in accept) for one in found
        ):
            return Run("refused", scene, messages)
        if scene["moved"] or step == "plan":
            return Run("nothing" if scene["moved"] else "planned", scene, messages)
        self._save(scene["state"])
        self.call("replication", databases=scene["exempted"], in_use=scene["exempted"], state="absent")
        quiet = step != "copy" or scene["finish"]
        self._copy(scene, quiet)
        if not quiet:
            return Run("waiting", scene, messages)
        scene = results.assess(scene, self._compare(scene), accept)
        self._save(scene["state"])
        verdict = results.verdict(scene, self.query("source", scene["patterns"]), new, accept)
        status = "failed" if verdict["objection"] else "done" if scene["finish"] else "waiting"
        if status == "done":
            self._save(state.finished(scene))
            finished = state.to_mark(scene)
            names = sorted({*scene["jobs"], *finished})
            sources = scene["state"]["sources"]
            self.call("replication", databases=names, state="absent", finished=finished, former_sources=sources)
        return Run(status, scene, messages, verdict["objection"], verdict["detail"], verdict["record"])

    def _copy(self, scene: Json, quiet: bool) -> None:
        self._replicate(scene, scene["pending"])
        baselines = batch.baselines(scene)
        self.call(
            "metadata",
            databases=[name for name in scene["pending"] if quiet or name not in baselines],
            baselines=baselines,
            force=True,
        )
        for side in self.sides.values():
            module("views", **side, databases=scene["pending"])

    def _replicate(self, scene: Json, names: list[str], **arguments: Any) -> None:
        self.call("replication", databases=names, state="completed", in_use=scene["in_use"], force=True, **arguments)

    def _compare(self, scene: Json) -> Json:
        arguments = {"wait": 0, "target_since": batch.target_since(scene), "may_fail": True}
        first = self.call("compare", databases=scene["pending"], **arguments)
        lacking = results.incomplete(first)
        self._replicate(scene, lacking, since_seq="0")
        return {
            "databases": first["databases"] | self.call("compare", databases=lacking, **arguments)["databases"],
            "recopied": lacking,
        }

    def _save(self, content: Json) -> None:
        self.stored = json.loads(json.dumps(content))
