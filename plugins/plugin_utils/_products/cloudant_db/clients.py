# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which of a node's clients another version of CouchDB would refuse.

The node's log shows which endpoints the clients use. module_utils/_couchdb/observe/routes.py has the versions that add,
remove or restrict each endpoint (ROUTES), and those that change its behavior (BEHAVIOR). An endpoint that the target
lacks is a blocker. So is one that the target newly reserves for administrators, unless the client is one or the
operator's ini files keep it open. A changed behavior has the severity of its row.

Requests that the log does not show, and changes that the tables do not list, are not seen.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import cast

from ....module_utils._clients import coverage, verdict
from ....module_utils._clients.behavior import Row
from ....module_utils._couchdb.observe.routes import BEHAVIOR, LISTINGS, ROUTES, Route, exists
from ..._records import Facts, Finding, Result
from ..._records.node import Usage
from ..._versions import Release, release
from .configuration import Settings, effective_settings, operator_files


def _judge_for(files: Sequence[Facts], source: str, target: str) -> Callable[[Result], verdict.Break | None]:
    old = release(source)
    new = release(target)
    settings = effective_settings(operator_files(files))
    rows = {row.name: row for row in behavior_rows(source, target)}

    def judge(use: Result) -> verdict.Break | None:
        """Return how the target breaks a use, or None if it does not."""
        endpoint = use["endpoint"]
        if endpoint in rows:
            row = rows[endpoint]
            return verdict.Break(row.finding, row.severity, f"CouchDB {target} {row.effect}", row.remedy)
        if endpoint not in ROUTES:  # the row of another change
            return None
        route = ROUTES[endpoint]
        if _is_lost(route, old, new):
            return _unsupported(endpoint, target)
        if _is_restricted(route, old, new) and not _keeps_access(use, settings):
            return _unauthorized(endpoint, target)
        return None

    return judge


def broken_uses(usage: Usage, files: Sequence[Facts], source: str, target: str) -> list[Result]:
    """Return the uses that client_findings() names."""
    judge = _judge_for(files, source, target)
    return [use for use in usage["uses"] if not use["refusal"] and judge(use)]


def client_findings(usage: Usage, files: Sequence[Facts], source: str, target: str) -> list[Finding]:
    """Return the findings for a node's usage, given its ini files."""
    judge = _judge_for(files, source, target)
    is_routine = coverage.is_routine(release(source), release(target))
    broken_endpoints = [endpoint for endpoint in ROUTES if judge({"endpoint": endpoint, "user": ""})]
    change = coverage.Change(f"CouchDB {target}", broken_endpoints, is_routine, unseen=())
    affected: dict[str, list[str]] = {}
    if files and not any("proxy_auth" in str(value) for value in effective_settings(files).values()):
        affected["proxy-roles"] = []  # no handler reads that header
    change = coverage.with_rows(change, behavior_rows(source, target), affected)
    return cast(list[Finding], verdict.findings(dict(usage), judge, change))


def _keeps_access(use: Facts, settings: Settings) -> bool:
    """Return whether a client can still use an endpoint that becomes reserved for administrators."""
    if use["endpoint"] in LISTINGS and settings.get(("chttpd", "admin_only_all_dbs")) == "false":
        return True
    return ("admins", use["user"]) in settings


def _unsupported(endpoint: str, target: str) -> verdict.Break:
    replacement = ROUTES[endpoint].instead
    remedy = f"use {replacement}" if replacement else "stop these requests"
    return verdict.Break("clients-unsupported", "blocker", f"CouchDB {target} does not have {endpoint}", remedy)


def _unauthorized(endpoint: str, target: str) -> verdict.Break:
    effect = f"CouchDB {target} serves {endpoint} only to administrators"
    remedy = "log in as a server administrator"
    if endpoint in LISTINGS:
        remedy += ", or set [chttpd] admin_only_all_dbs = false"
    return verdict.Break("clients-unauthorized", "blocker", effect, remedy)


def row_names(source: str, target: str) -> set[str]:
    """Return the names of the routes and behavior rows that a change of version affects, whatever the settings."""
    old = release(source)
    new = release(target)
    routes = {name for name, route in ROUTES.items() if _is_lost(route, old, new) or _is_restricted(route, old, new)}
    return routes | {row.name for row in behavior_rows(source, target)}


def behavior_rows(source: str, target: str) -> list[Row]:
    """Return the changes of behavior between two versions."""
    return [row for row in BEHAVIOR if row.applies(release(source), release(target))]


def _is_lost(route: Route, old: Release, new: Release) -> bool:
    return exists(route, old) and not exists(route, new)


def _is_restricted(route: Route, old: Release, new: Release) -> bool:
    """Return whether the change reserves the route for administrators."""
    return bool(route.restricted and old < route.restricted <= new)
