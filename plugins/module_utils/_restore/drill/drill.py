# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restored server would send to others, and the drill, which holds that from the first start on.

The hold is in the restored files: the configuration, the service's definition, and for some senders the metadata. So it
outlasts a reboot, and a later restore, an undo and a return after a failure replace it together with those files.
Each part has a mark, by which a drill copy and its backups are known.

A drill does not see what a start script of the operator's sets, until it verifies the started process.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError, name_list, problem_of
from ..._host import procfs
from . import variables
from .couchdb_hold import CouchDBHold
from .influxdb_hold import InfluxDBHold

try:
    from typing import Any, Callable, Dict  # noqa: F401 (read by type comments)

    from ..outlook.server_files import ServerFiles  # noqa: F401
    from ..record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

MOST_NAMES = 20


def _hold_of(files, place=None):
    # type: (ServerFiles, Any) -> Any
    if files.manifest["product"] == "couchdb":
        return CouchDBHold(files)
    return InfluxDBHold(files, place)


def _require_possible(hold, manifest):
    # type: (Any, Dict[str, Any]) -> None
    if len(manifest["server"]["members"]) > 1:
        problem = "A copy of a cluster's member connects to the other members, which a drill cannot hold"
        raise FleetError(problem, remedy="restore without a drill, on hosts that cannot reach the original cluster")
    hold.require_possible()


def forecast(files, host, backup):
    # type: (ServerFiles, Any, str) -> Dict[str, Any]
    """Describe what the files of a backup would send. backup: its path.

    senders, count   the first descriptions of those of InfluxDB, and their number
    is_marked        whether it is the backup of a drill copy
    obstacle         why no drill is possible, with a remedy; or None
    """
    hold = _hold_of(files, variables.place_for(host, backup))
    named = hold.named()
    obstacle = None
    try:
        _require_possible(hold, files.manifest)
    except FleetError as error:
        obstacle = {"problem": error.problem, "remedy": error.remedy}
    return {"senders": named[:MOST_NAMES], "count": len(named), "is_marked": hold.is_marked(), "obstacle": obstacle}


def inspect(files, host):
    # type: (ServerFiles, Any) -> Dict[str, Any]
    """Return whether the node's server is a drill copy (is_marked), and what is not held (gaps)."""
    process = host.process()
    if process and not files.is_container:  # those of a container are its process's already
        files.variables = procfs.inspect(process[0], "environ", procfs.variables)
        files.arguments = procfs.command_line(process[0])
    hold = _hold_of(files)
    return {"is_marked": hold.is_marked(), "gaps": hold.gaps()}


def hold_before_start(read_files, host, record):
    # type: (Callable[[], ServerFiles], Any, Record) -> None
    """Put the hold into the restored files, and check it. Raises FleetError. This can be repeated."""
    try:
        place = variables.place_for(host, record.workspace)
        hold = _hold_of(read_files(), place)
        _require_possible(hold, record["manifest"])
        if not hold.is_applied():
            host.stop()  # an attempt without the drill may have started it
            _hold_of(read_files(), place).apply(record)
        files = read_files()
        if files.is_container and place:
            files.variables = dict(files.variables, **host.next_variables())
        _require_no_gaps(_hold_of(files).gaps())
    except (FleetError, EnvironmentError) as error:
        problem = "The server was not started, because the drill could not hold it: " + problem_of(error)
        raise FleetError(problem, remedy=getattr(error, "remedy", ""), reason="drill")


def verify_after_start(read_files, host):
    # type: (Callable[[], ServerFiles], Any) -> None
    """Stop the started server and raise FleetError, unless its process has the hold."""
    try:
        if not host.process():
            raise FleetError("Its process was not found")
        _require_no_gaps(inspect(read_files(), host)["gaps"])
    except (FleetError, EnvironmentError) as error:
        host.stop()
        problem = "The server was stopped, because it may have started without the drill's hold: " + problem_of(error)
        raise FleetError(problem, remedy=getattr(error, "remedy", ""), reason="drill")


def _require_no_gaps(gaps):
    # type: (Any) -> None
    if gaps:
        remedy = "remove the setting that overrides the hold from the service's files or its start script"
        raise FleetError("Not held: " + name_list(gaps), remedy=remedy)
