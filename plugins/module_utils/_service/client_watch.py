# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a server's clients again, long after its change was verified. _clients/rejections.py has the rule.

The comparison that passes leaves the member "watch" in the baseline, so that any later run needs only a login:

    time       when it passed
    options    those of node_service that find the server
    lost_logins   whose logins may fail as announced: ALL, ANONYMOUS or ""
    announced  the uses that the run's preflight has named. Some rollbacks keep the baseline of the upgrade
    failures   the time and the server's totals of failed requests, if only they show a rejected writer
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._clients.rejections import Rejections, expected_uses
from .._clients.usage import listing, served
from .._clients.verdict import subject_of
from .._errors import FleetError, problem_of
from .._evidence import NOT_RECORDED
from .._verdict import accepted_ids

OPTIONS = ("product", "service", "program", "config", "url", "certificate", "validate_certs", "ca_path", "timeout")
LOGIN_BLOCKERS = (
    "logins-locked",
    "logins-lost",
    "metadata-since",
    "passwords-short",
    "passwords-unchecked",
    "trial-logins",
)
"""These announce failing logins, and name no client."""
ALL = "all"
ANONYMOUS = "anonymous"


def new_watch(params, comparison, usage, reader):
    # type: (dict[str, t.Any], dict[str, t.Any], dict[str, t.Any], t.Any) -> dict[str, t.Any]
    """Return the member "watch", given the options and the result of node_service, and the usage before the change."""
    lost_logins = ""
    if set(accepted_ids(params["accept"])).intersection(LOGIN_BLOCKERS):
        lost_logins = ALL
    elif any(change["kind"] == "anonymous" for change in comparison["changes"]):
        lost_logins = ANONYMOUS
    watch = {"time": time.time(), "options": {name: params.get(name) for name in OPTIONS}, "lost_logins": lost_logins}
    from_preflight = (params.get("clients") or {}).get("earlier") or {}
    watch["announced"] = from_preflight.get("announced", [])
    if reader and reader.counts_failures and "usual_failures" in usage:
        try:
            watch["failures"] = {"totals": list(reader.failure_totals()), "time": time.time()}
        except FleetError:  # check() then watches for a whole window
            pass
    return watch


def check(baseline, options, observer_of):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Callable[[str], t.Any]) -> dict[str, t.Any]
    """Return the result clients of node_health_info, given its option of that name.

    Its gap says what could not be checked. With has_failed, that is more than what the server does not record.
    """
    # Before 0.6.0, a baseline did not say what the plan had announced.
    if not baseline.get("watch") or not baseline.get("usage") or not served(baseline["usage"]):
        return {"rejected": "", "gap": ""}
    params = dict(baseline["watch"]["options"], **options)
    try:
        observer = observer_of(params["product"])(params, {})
        settings = observer.observe_settings()
        reader = observer.client_reader(settings) if observer.processes else None
        if not reader:
            raise FleetError("the server's process was not found")
        return _read(baseline["usage"], baseline["watch"], reader, options["period"])
    except FleetError as error:
        return {"rejected": "", "gap": problem_of(error), "has_failed": _has_failed([error])}


def _has_failed(errors):
    # type: (list[FleetError]) -> bool
    return any(error.facts.get("reason") != NOT_RECORDED for error in errors)


def _read(before, watch, reader, period):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Any, int) -> dict[str, t.Any]
    since = time.time() - period
    after = reader.read(max(since, reader.first_second()))
    earlier_failures = None
    if reader.started < watch["time"]:  # a restart resets the counters
        earlier_failures = watch.get("failures")
    is_whole = since < reader.started < watch["time"]
    rejections = Rejections(before, after, reader, is_whole, earlier_failures=earlier_failures)
    problems = []
    errors = []
    subjects = []
    announced = before.get("announced", []) + watch.get("announced", [])
    for use in expected_uses(dict(before, announced=announced), reader):
        may_lose_login = watch["lost_logins"] == ALL or (watch["lost_logins"] == ANONYMOUS and not use["user"])
        try:
            own_problems = rejections.of(use, may_lose_login)
        except FleetError as error:  # other clients' rejections remain evidence
            errors.append(error)
            continue
        problems += own_problems
        if own_problems:
            subjects.append(subject_of(use))
    gaps = after["gaps"] + [problem_of(first) for first in errors[:1]]
    return {
        "rejected": listing(problems),
        "subjects": subjects,
        "gap": "; ".join(gaps),
        "has_failed": _has_failed(errors),
    }
