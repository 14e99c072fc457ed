# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore means for retention and logins: predicted before it, and acted on before the start.

Everything follows from the server's state in the backup and in the files that it replaces. The restore's record keeps
the latter, so a resumed run does not need the former files.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._backup.job import bounded
from .._errors import FleetError, problem_of
from .._host import run_state
from .._host.paths import os_path
from .._product_names import product_of
from . import drill, logins, relocation, retention
from .moved_files import point_of
from .procedure import Work  # noqa: F401
from .records import Forecast, Holding, Outlook, ServerState  # noqa: F401
from .server_files import BackupFiles

SHORTENED = "retention-shortened"


def _attempt(read):
    # type: (t.Callable[[], t.Any]) -> t.Any
    """Return a record, or one with only the problem."""
    try:
        return read()
    except Exception as error:  # damaged files are a usual reason to restore
        return {"problem": problem_of(error) or type(error).__name__}


def _of_backup(work, read):
    # type: (Work, t.Callable[[BackupFiles], t.Any]) -> t.Any
    """Like _attempt(), on the backup's storage, which may hang."""

    def attempt():
        # type: () -> t.Any
        return _attempt(lambda: read(BackupFiles(work.manifest, os_path(work.backup["path"]))))

    return _attempt(lambda: bounded(attempt, work.backup["directory"]))


def _known(state):
    # type: (t.Optional[ServerState]) -> t.Optional[ServerState]
    if not state or "problem" in state:
        return None
    return state


def former_state(work):
    # type: (Work) -> t.Optional[ServerState]
    """Return the state that the restore replaces, or None if an unfinished one has already touched its files."""
    if work.record.is_unfinished():
        return work.record.fields.get("former_state")
    state = _attempt(lambda: work.host.product.read_replaced_state(work.node_files()))  # type: ServerState
    for policy in state.get("policies", []):
        policy["shards"] = []  # the record is written at each step, and they would be most of it
    return state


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
    own = product.own_login(work.options.get("credentials") or {})
    prediction["retention"] = retention.forecasts(restored, _known(former), time.time(), work.keeps_expired)
    prediction["can_lengthen"] = product.can_lengthen()
    prediction["logins"] = {}
    if not relocation.is_other_machine(work.manifest):  # whose own server has never had the backup's logins
        prediction["logins"] = logins.differences(restored, _known(former), own)
    prediction["opens"] = logins.opens(restored, _known(former))
    prediction["checks_logins"] = restored["checks_logins"]
    prediction["will_be_rejected"] = logins.will_be_rejected(restored, own)
    if former and "problem" in former:
        prediction["comparison_problem"] = former["problem"]
    return prediction


def predict_undo(work):
    # type: (Work) -> Outlook
    """Most logins that an undo brings back were lost with the restore. Only those revoked since the start count."""
    before_restore = _known(point_of(work.manifest, work.record).get("former_state"))
    at_start = _known(work.record.fields.get("started_state"))
    now = _known(former_state(work))
    prediction = {"opens": bool(before_restore and logins.opens(before_restore, now)), "logins": {}}  # type: Outlook
    if not before_restore:
        return prediction

    own = work.host.product.own_login(work.options.get("credentials") or {})
    prediction["checks_logins"] = before_restore["checks_logins"]
    prediction["will_be_rejected"] = logins.will_be_rejected(before_restore, own)
    if at_start:
        since_start = logins.differences(at_start, now, own)
        for kind, names in logins.differences(before_restore, now, own).items():
            prediction["logins"][kind] = [name for name in names if name in since_start.get(kind, ())]
    return prediction


def note_logins(work):
    # type: (Work) -> None
    """Note those of the started server, so that an undo can tell which were revoked since."""
    state = _attempt(lambda: work.host.product.read_replaced_state(work.node_files()))  # type: ServerState
    state["policies"] = []
    work.record.fields["started_state"] = state


def _due(work, keeps_expired):
    # type: (Work, bool) -> list[Forecast]
    """Return the policies in place that need a longer duration."""
    current = work.host.product.read_state(work.node_files())
    former = _known(work.record.fields.get("former_state"))
    return retention.lengthened(retention.forecasts(current, former, time.time(), keeps_expired))


def keep_retention(work):
    # type: (Work) -> None
    """Before the start, lengthen the policies that would delete points which the server has had, or is asked to keep."""
    record = work.record
    former = _known(record.fields.get("former_state"))
    if not work.host.product.has_retention or not (work.keeps_expired or (former and former["policies"])):
        return
    try:
        due = _due(work, work.keeps_expired)
        if due:
            record.save({"lengthened": due})
            work.host.stop()  # an interrupted attempt may have started it
            work.host.product.lengthen_offline(work.node_files(), due, record.workspace)
    except (FleetError, EnvironmentError) as error:
        record.save({"lengthened": [], "keeps_expired": False})  # so that the remedy works
        if work.keeps_expired or SHORTENED not in work.options.get("accept", ()):
            problem = "The server was not started, because its retention could not be lengthened: " + problem_of(error)
            remedy = "remove the cause; or unset fleet_restore_keep, and add {0} to fleet_accept".format(SHORTENED)
            raise FleetError(problem, remedy=remedy, reason=SHORTENED)


def review(work, check_mode):
    # type: (Work, bool) -> Outlook
    """Return the result outlook of state=reviewed. Keep expired data, if the restore itself was not asked to."""
    record = work.record
    product = work.host.product
    result = {"hold": _attempt(lambda: drill.inspect(work)), "retention": []}  # type: Outlook
    if not record.is_about(work.backup):
        return result
    if work.options.get("keep_expired") and product.has_retention and not record.fields.get("keeps_expired"):
        due = _due(work, keeps_expired=True)
        result["changed"] = bool(due)
        if not check_mode:
            headers = product.own_login(work.options.get("credentials") or {}).headers
            for forecast in due:
                product.lengthen(forecast, work.host.send, headers)
            record.save({"keeps_expired": True, "lengthened": record.fields.get("lengthened", []) + due})
    result["retention"] = record.fields.get("lengthened", [])
    return result
