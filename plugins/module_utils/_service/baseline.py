# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts, records and compares a service for node_service.

BACKUP_DIR/service.json holds format, observation (from before the change), announced, and verified (a comparison has passed).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import lock, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import make_dir, read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import concealed, digest

try:
    from typing import Any, Dict, Type  # noqa: F401 (read by type comments)

    from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import Observer  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

NAME = "service.json"
FORMAT = 1
PAUSE = 0.5


def predict(observer_class, params, _check_mode):
    # type: (Type[Observer], Dict[str, Any], bool) -> Dict[str, Any]
    """Return the findings for a change to params["target"], and what they announce."""
    observer = observer_class(params, {})
    now = observer.observe()
    return dict(rule.forecast(now, concealed(observer.predict(now)), params["announced"], observer.same), changed=False)


def record(observer_class, params, check_mode):
    # type: (Type[Observer], Dict[str, Any], bool) -> Dict[str, Any]
    """Save the baseline. That of a restart that was never verified stays, because a new one would hide what it changed."""
    earlier = _read(params)
    observer = observer_class(params, {})
    observation, announced = observer.observe(), params["announced"]
    run_lock = os.path.normpath(os.path.join(params["backup_dir"], os.pardir, os.pardir, lock.NAME))
    if os.path.exists(run_lock):  # an earlier edit is the subject of preflight, not of this run
        observation["pending"] = observer.pending_edits(observation, os.path.getmtime(run_lock))
    has_begun = os.path.exists(os.path.join(params["backup_dir"], "swap", "before.json"))
    if (
        earlier
        and not earlier["verified"]
        and has_begun
        and earlier["observation"]["process"] != observation["process"]
    ):
        was_edited = observer_class(params, earlier["observation"]).files_were_edited(observation)
        observation = dict(earlier["observation"], pending=was_edited)  # a file that is staged now includes that edit
        announced = announced + [one for one in earlier["announced"] if one not in announced]
    if (params["target"] or {}).get("config"):
        observation["staged"] = digest(procfs.read_text(params["target"]["config"]))
    if not check_mode:
        _write(params, {"format": FORMAT, "observation": observation, "announced": announced, "verified": False})
    return {"changed": True}


def reopen(_observer_class, params, check_mode):
    # type: (Type[Observer], Dict[str, Any], bool) -> Dict[str, Any]
    """Make another comparison with the same baseline due, without observing the service."""
    baseline = _read(params)
    if baseline.get("verified") and not check_mode:
        _write(params, dict(baseline, verified=False))
    return {"changed": bool(baseline.get("verified"))}


def compare(observer_class, params, check_mode):
    # type: (Type[Observer], Dict[str, Any], bool) -> Dict[str, Any]
    """Return the comparison with the baseline. A difference counts if it persists."""
    baseline = _read(params)
    if not baseline:
        reason = "the service, because it was not recorded before the change"
        return {
            "changed": False,
            "compared": [],
            "not_compared": [reason],
            "changes": [],
            "findings": [],
            "objection": "",
        }
    observer = observer_class(params, baseline["observation"])
    deadline = time.time() + observer.patience
    result = _judge(observer, baseline)
    while result["objection"] and time.time() < deadline:
        time.sleep(PAUSE)
        result = _judge(observer, baseline)
    if not check_mode and baseline["verified"] != (not result["objection"]):
        _write(params, dict(baseline, verified=not result["objection"]))
    return dict(result, changed=False)


def _judge(observer, baseline):
    # type: (Observer, Dict[str, Any]) -> Dict[str, Any]
    after = observer.observe()

    def is_edit(difference):
        # type: (rule.Difference) -> bool
        return observer.is_edit(difference, after)

    before, announced = observer.expected(after, baseline["announced"])
    return rule.judge(before, after, announced, is_edit, observer.params["accept"], observer.same)


def _read(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    path = os.path.join(params["backup_dir"], NAME)
    found = read_json(path)
    if found.get("format", FORMAT) != FORMAT:
        raise FleetError("{0} has an unknown format".format(path), remedy="update the collection")
    return found


def _write(params, content):
    # type: (Dict[str, Any], Dict[str, Any]) -> None
    make_dir(params["backup_dir"])
    write_json(os.path.join(params["backup_dir"], NAME), content, durable=True)


STATES = {"predicted": predict, "recorded": record, "reopened": reopen, "compared": compare}
