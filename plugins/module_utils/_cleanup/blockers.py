# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the reasons why a node still needs its backups. Read-only.

A node needs them while it is locked, while a change is unfinished or has failed, while a role has yet to return it to
service, and while a change or its rollback is not verified. A damaged change.json or swap.json is a reason too. The
backup of an earlier attempt, and that of a change whose loss the operator has accepted, need no verification.

fleet_accept can waive a partial comparison, and nothing else. Only the state directory is read: drift.py finds what
has happened to the node since.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._errors import split_remedy
from .._host import change_record, journal, lock, restart_record, run_state
from .._host.store import read_json
from .._influxdb.schedule.replacements import Replacements
from .._verdict import objection

OPEN = {
    "influxdb_legacy": "an upgrade of InfluxDB 0.7 or 0.8 is unfinished",
    "influxdb_enterprise": "the data node is still drained from its load balancers",
    "cloudant_db": "a change of the database node is unfinished or unverified",
    "cloudant_lb": "the load balancer is still out of service",
}
"""What each role's open entry in the record of changes means."""


def find(state_dir, accept, products=tuple(_product_names.ALL)):
    # type: (str, list[str], t.Iterable[str]) -> list[str]
    """Return one sentence for the host's lock, and for each unfinished or unverified change of some products."""
    restore = run_state.unfinished_restore(state_dir)
    if restore:  # it ends every other change
        subject, _remedy = run_state.describe_restore(restore)
        return [subject + " is unfinished"]
    sentences = []  # type: list[str]
    for product in products:
        state = run_state.state(state_dir, product)
        for sentence in itertools.chain(_unfinished(state), _unverified(state_dir, state, accept)):
            if sentence not in sentences:  # it may concern all products
                sentences.append(sentence)
    return sentences


def _unfinished(state):
    # type: (dict[str, t.Any]) -> t.Iterator[str]
    if state["lock"]:
        yield "the node is locked by {0}".format(lock.holder(state["lock"]))
    for change in (state["swap"], state["installation"], state["join"]):
        if not change:
            continue
        if change.get("running") or not change["finished"] or change.get("outcome") == "failed":
            yield "the change {0} is unfinished".format(change["id"] or "(unreadable record)")
    if change_record.NAME in state["unreadable"]:
        yield "{0} cannot be read, so it is unknown whether a change is unfinished".format(change_record.NAME)
    for role in sorted(state["open"]):
        yield "a restart is unfinished" if restart_record.is_restart(role) else OPEN[role]


def _unverified(state_dir, state, accept):
    # type: (str, dict[str, t.Any], list[str]) -> t.Iterator[str]
    unverified_ids = [change["id"] for change in state["unproved"]]
    if state.get("service_unverified"):
        unverified_ids.append(state["swap"]["id"])
    for name in state["backups"]:
        backup = os.path.join(state_dir, "backup", name)
        is_earlier_attempt = "~" in name
        if is_earlier_attempt or read_json(os.path.join(backup, "accepted.json")):
            continue
        if _lacks_tasks(backup):
            yield "the change {0} has not created the tasks for its continuous queries yet".format(name)
        verification = os.path.join(backup, "proved.json")
        if _is_legacy_rollback(backup):
            # Such a rollback leaves no proved.json, so only the journal has its result.
            if not _last_comparison_passed(state_dir):
                yield "the rollback of {0} is not verified".format(name)
        elif name in unverified_ids:
            yield "the change {0} is not verified".format(name)
        elif os.path.exists(verification):
            # Earlier versions of the collection wrote proved.json after a partial comparison too.
            message = objection(read_json(verification), accept)
            if message:
                problem, _remedy = split_remedy(message)
                yield "the change {0} is not fully verified: {1}".format(name, problem)


def _lacks_tasks(backup):
    # type: (str) -> bool
    """Return whether a conversion that is in effect has verified tasks which only its backup has."""
    record = Replacements(backup)
    if not record.tasks or record.is_finished:
        return False
    return bool(read_json(os.path.join(backup, change_record.CONVERSION)).get("phase") == "converted")


def _is_legacy_rollback(backup):
    # type: (str) -> bool
    """Return whether a backup is that of an upgrade of InfluxDB 0.7 or 0.8 that was rolled back."""
    is_legacy = os.path.basename(backup).startswith("influxdb_legacy")
    has_begun = os.path.exists(os.path.join(backup, "swap", "before.json"))
    is_applied = os.path.exists(os.path.join(backup, "swap", "started"))  # a rollback removes this file
    return is_legacy and has_begun and not is_applied


def _last_comparison_passed(state_dir):
    # type: (str) -> bool
    """Return whether the journal's last entry of a verification or a rollback reports success."""
    entries = journal.entries_of(state_dir, _product_names.INFLUXDB)
    comparisons = [entry for entry in entries if entry.get("phase") in ("verify", "rollback")]
    return bool(comparisons) and comparisons[-1].get("status") == "ok"
