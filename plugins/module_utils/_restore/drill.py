# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restored server would send to others, and the drill, which holds that from the first start on.

The hold is in the restored files: the configuration, the service's definition, and for some senders the metadata. So it
outlasts a reboot, and a later restore, an undo and a return after a failure replace it together with those files.
Each part has a mark, by which a drill copy and its backups are known. Each product has its own Hold.

A drill does not see what a start script of the operator's sets, until it verifies the started process.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._errors import FleetError, name_list, problem_of
from .._host import procfs
from .._host.paths import os_path
from .procedure import Work  # noqa: F401
from .products.product import Hold  # noqa: F401
from .records import Holding, Sending  # noqa: F401
from .server_files import BackupFiles  # noqa: F401

MOST_NAMES = 20


def _require_possible(work, hold):
    # type: (Work, Hold) -> None
    if not work.is_single():
        problem = "A copy of a cluster's member connects to the other members, which a drill cannot hold"
        raise FleetError(problem, remedy="restore without a drill, on hosts that cannot reach the original cluster")
    hold.require_possible()


def forecast(work, files):
    # type: (Work, BackupFiles) -> Sending
    hold = work.host.product.hold(files, work.host.place_for_variables(os_path(work.backup["path"])))
    named = hold.named()
    obstacle = {}
    try:
        _require_possible(work, hold)
    except FleetError as error:
        obstacle = {"problem": error.problem, "remedy": error.remedy}
    return {"senders": named[:MOST_NAMES], "count": len(named), "is_marked": hold.is_marked(), "obstacle": obstacle}


def inspect(work):
    # type: (Work) -> Holding
    files = work.node_files()
    process = work.host.process()
    if process and not files.is_container:  # those of a container are its process's already
        pid = process[0]
        files.variables = procfs.inspect(pid, "environ", procfs.variables)
        files.arguments = procfs.command_line(pid)
    hold = work.host.product.hold(files, None)
    return {"is_marked": hold.is_marked(), "gaps": hold.gaps()}


def hold_or_release(work):
    # type: (Work) -> None
    """Put a drill's hold into the restored files, and check it. Otherwise remove what is left of an earlier one."""
    host = work.host
    if not work.is_drill:
        host.release_hold()
        return
    try:
        place = host.place_for_variables(work.record.workspace)
        hold = host.product.hold(work.node_files(), place)
        _require_possible(work, hold)
        if not hold.is_applied():
            host.stop()  # an attempt without the drill may have started it
            host.product.hold(work.node_files(), place).apply(work.record)
        files = work.node_files()
        if place:
            files.variables = dict(files.variables, **place.pending())
        _require_no_gaps(host.product.hold(files, None).gaps())
    except (FleetError, EnvironmentError) as error:
        problem = "The server was not started, because the drill could not hold it: " + problem_of(error)
        raise FleetError(problem, remedy=getattr(error, "remedy", ""), reason="drill")


def verify_hold(work):
    # type: (Work) -> None
    """Stop the started server of a drill and raise FleetError, unless its process has the hold."""
    if not work.is_drill:
        return
    try:
        if not work.host.process():
            raise FleetError("Its process was not found")
        _require_no_gaps(inspect(work)["gaps"])
    except (FleetError, EnvironmentError) as error:
        work.host.stop()
        problem = "The server was stopped, because it may have started without the drill's hold: " + problem_of(error)
        raise FleetError(problem, remedy=getattr(error, "remedy", ""), reason="drill")


def _require_no_gaps(gaps):
    # type: (list[str]) -> None
    if gaps:
        remedy = "remove the setting that overrides the hold from the service's files or its start script"
        raise FleetError("Not held: " + name_list(gaps), remedy=remedy)
