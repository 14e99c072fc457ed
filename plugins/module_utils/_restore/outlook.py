# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore means for retention and logins: predicted before it, prevented where asked, and reviewed afterwards.

Everything follows from three states of the server, each read from files: the former one, the restored one, and the current
one. The restore's record keeps the first two, so a resumed run needs neither the former files nor the backup's storage.
A state that cannot be read never stops a restore here, unless expired data is to be kept.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import time

from .._backup.job import bounded
from .._errors import FleetError, problem_of
from .._host import run_state
from .._host.paths import os_path
from .._influxdb.trial import raw_request
from .._product_names import product_of
from . import drill, logins, retention
from .server_files import BackupFiles

try:
    from typing import Any, Callable, List, Optional  # noqa: F401 (read by type comments)

    from .procedure import Work  # noqa: F401
    from .records import Holding, Outlook, ServerState, Threat  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

REQUEST_SECONDS = 30


def _attempt(read):
    # type: (Callable[[], Any]) -> Any
    """Return a record, or one with only the problem."""
    try:
        return read()
    except Exception as error:  # damaged files are a usual reason to restore
        return {"problem": problem_of(error) or type(error).__name__}


def _of_backup(work, read):
    # type: (Work, Callable[[BackupFiles], Any]) -> Any
    """Like _attempt(), on the backup's storage, which may hang."""

    def attempt():
        # type: () -> Any
        return _attempt(lambda: read(BackupFiles(work.manifest, os_path(work.backup["path"]))))

    return _attempt(lambda: bounded(attempt, work.backup["directory"]))


def _known(state):
    # type: (Optional[ServerState]) -> Optional[ServerState]
    if not state or "problem" in state:
        return None
    return state


def former_state(work):
    # type: (Work) -> Optional[ServerState]
    """Return the state that the restore replaces, or None if an unfinished one has already touched its files."""
    if work.record.is_unfinished():
        return work.record.fields.get("former_state")
    state = _attempt(lambda: work.host.product.read_replaced_state(work.node_files()))  # type: ServerState
    for policy in state.get("policies", []):
        policy["shards"] = []  # the record is written at each step, and they would be most of it
    return state


def _current_state(work):
    # type: (Work) -> ServerState
    return _attempt(lambda: work.host.product.read_state(work.node_files()))


def predict(work):
    # type: (Work) -> Outlook
    """Return the result outlook of state=predicted."""
    product = work.host.product
    hold = _attempt(lambda: drill.inspect(work))  # type: Holding
    if "problem" in hold:
        hold["is_marked"] = run_state.is_drill(work.record.state_dir, product_of(work.manifest["product"]))
    prediction = {"hold": hold, "sending": _of_backup(work, lambda files: drill.forecast(work, files))}  # type: Outlook
    restored = _of_backup(work, product.read_state)  # type: ServerState
    if "problem" in restored:
        prediction["problem"] = restored["problem"]
        return prediction

    former = former_state(work)
    own = product.own_login(work.options["credentials"] or {})
    prediction.update(_about_retention(restored, _known(former)))
    prediction["logins"] = logins.differences(restored, _known(former), own)
    prediction["checks_logins"] = restored["checks_logins"]
    prediction["will_be_rejected"] = logins.will_be_rejected(restored, own)
    if former and "problem" in former and restored["checks_logins"]:
        prediction["comparison_problem"] = former["problem"]
    return prediction


def _about_retention(restored, former):
    # type: (ServerState, Optional[ServerState]) -> Outlook
    return {
        "threats": retention.threats(restored, former, time.time()),
        "check_interval": restored["check_interval"],
        "was_disabled": retention.is_disabled(former),
    }


# Steps


def note_restored_state(work):
    # type: (Work) -> None
    work.record.fields["restored_state"] = _current_state(work)


def keep_retention(work):
    # type: (Work) -> None
    """Lengthen the policies that would delete restored data, if that was asked for."""
    record = work.record
    product = work.host.product
    if not work.keeps_expired or not product.has_retention:
        return
    try:
        files = work.node_files()
        threats = retention.threats(product.read_state(files), _known(record.fields.get("former_state")), time.time())
        if threats:
            work.host.stop()  # an interrupted attempt may have started it
            product.lengthen_offline(files, threats, record.workspace)
    except (FleetError, EnvironmentError) as error:
        record.save({"keeps_expired": False})  # so that the remedy works
        problem = "The server was not started, because its expired data could not be kept: " + problem_of(error)
        raise FleetError(problem, remedy="remove the cause, or unset fleet_restore_keep", reason="retention")


# After the restore


def review(work, check_mode):
    # type: (Work, bool) -> Outlook
    """Return the result outlook of state=reviewed. It has "changed" if a policy was lengthened."""
    product = work.host.product
    credentials = work.options["credentials"] or {}
    recorded = work.record.fields if work.record.is_about(work.backup) else {}
    restored = recorded.get("restored_state") or _of_backup(work, product.read_state)
    former = _known(recorded.get("former_state"))
    current = _current_state(work)
    result = {"hold": _attempt(lambda: drill.inspect(work))}  # type: Outlook
    for state in (restored, current):
        if "problem" in state:
            result["problem"] = state["problem"]
            return result

    result.update(_try_login(work, current))
    threats = retention.threats(retention.remaining(restored, current), former, time.time())
    if threats and work.options["keep_expired"] and check_mode:
        result["changed"] = True
    elif threats and work.options["keep_expired"]:
        result.update(_lengthen_online(work, current, threats, result["login"]))
        current = _known(_current_state(work)) or current

    result.update(_about_retention(retention.remaining(restored, current), former))
    result["outcomes"] = retention.outcomes(restored, former, current, time.time())
    result["logins"] = logins.open_differences(restored, former, current, product.own_login(credentials))
    result["checks_logins"] = current["checks_logins"]
    result["recovery"] = work.host.recovery()
    result["recovery"].update(current["recovery"])
    return result


def _sender(work):
    # type: (Work) -> Callable[..., Any]
    """Return a function that sends a request to the server from its own node, with the inventory's login."""
    probe = work.host.node.probe
    return functools.partial(raw_request.send_through, lambda: probe.connection(REQUEST_SECONDS), probe.url)


def _try_login(work, current):
    # type: (Work, ServerState) -> Outlook
    """Log in once. CouchDB counts failures by address, so this brings the controller no closer to a lockout."""
    own = work.host.product.own_login(work.options["credentials"] or {})
    if not own.headers or not current["checks_logins"]:
        return {"login": ""}
    try:
        return {"login": work.host.product.try_login(own, current, _sender(work))}
    except FleetError as error:
        return {"login": "", "login_problem": error.problem}


def _lengthen_online(work, current, threats, login):
    # type: (Work, ServerState, List[Threat], str) -> Outlook
    product = work.host.product
    if current["checks_logins"] and login != logins.ACCEPTED:
        return {"keep_problem": "The inventory has no credentials that the server accepts"}
    try:
        for threat in threats:
            product.lengthen(threat, _sender(work), product.own_login(work.options["credentials"] or {}).headers)
    except FleetError as error:
        return {"keep_problem": error.problem, "changed": _current_state(work) != current}
    return {"changed": True}
