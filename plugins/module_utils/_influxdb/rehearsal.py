# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts an influxd as its service would, on empty folders and other ports, to see whether it would come up.

A configuration can be read and still keep a server from starting: a types.db or certificate that is gone, a file that the service's user
may not read. The server itself knows best what it needs.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import pwd
import re
import shutil
import subprocess
import tempfile

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import restart
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import PATH, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.error_output import complaint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.procfs import read_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import staging

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

IS_UP = re.compile("Listening for signals")
"""What every release from 0.9 on logs, at the level info, when all of its services are open."""

DEPRECATED = "deprecated config"
"""What it logs of a section by its former name (influxdata/influxdb, cmd/influxd/run/config.go)."""

LISTENERS = ("GRAPHITE", "COLLECTD", "OPENTSDB", "UDP")
MOST_LISTENERS = 20
PAUSE = 0.02


def unit_properties(service):
    # type: (str) -> Dict[str, str]
    """Return the unit's Environment property; nothing without systemd."""
    shown = run_command(["systemctl", "show", "--property", "Environment", service]).out
    return dict(line.partition("=")[::2] for line in shown.splitlines())


def input_sections(most):
    # type: (int) -> List[str]
    """Return the names that environment variables use for the input sections, up to a number of each kind."""
    return list(LISTENERS) + ["{0}_{1}".format(name, number) for name in LISTENERS for number in range(most)]


def become(owner):
    # type: (Any) -> None
    if os.getuid() != owner.pw_uid:
        os.initgroups(owner.pw_name, owner.pw_gid)
        os.setgid(owner.pw_gid)
        os.setuid(owner.pw_uid)


def harmless(folder):
    # type: (str) -> Dict[str, str]
    """Variables that keep a server away from the data, the ports and the peers of the one that runs, whatever its configuration says.

    Port 0 is any free one. Variables of what a configuration does not have, or a release does not know, do nothing.
    """
    found = {"INFLUXDB_{0}_DIR".format(name): os.path.join(folder, name) for name in ("META", "DATA")}
    found["INFLUXDB_DATA_WAL_DIR"] = os.path.join(folder, "WAL")
    found.update(INFLUXDB_REPORTING_DISABLED="true", INFLUXDB_LOGGING_LEVEL="info", INFLUXDB_HTTP_UNIX_SOCKET_ENABLED="false")
    for name in ("SUBSCRIBER", "CONTINUOUS_QUERIES", "RETENTION", "MONITOR_STORE", "IFQL"):
        found["INFLUXDB_{0}_ENABLED".format(name)] = "false"
    found["INFLUXDB_HTTP_ACCESS_LOG_PATH"] = os.devnull
    for name in ["HTTP_", "ADMIN_", ""] + [name + "_" for name in input_sections(MOST_LISTENERS)]:
        found["INFLUXDB_{0}BIND_ADDRESS".format(name)] = "127.0.0.1:0"
    return found


def rehearse(params, show, clock, sleep):
    # type: (Dict[str, Any], Callable[[str], Dict[str, str]], Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
    """What influxdb_rehearsal returns. show(service): the properties of its unit."""
    if not params["package"]:
        return _rehearse(params["program"], params, show, clock, sleep)
    unpacked = params["package"] + ".unpacked"  # beside it: programs may not be allowed to run in /tmp
    try:
        staging.unpack(params["package"], unpacked, params["program"])
        return _rehearse(unpacked + params["program"], params, show, clock, sleep)
    finally:
        shutil.rmtree(unpacked, ignore_errors=True)


def _rehearse(program, params, show, clock, sleep):
    # type: (str, Dict[str, Any], Callable[[str], Dict[str, str]], Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
    owner = service_user(params["user"])
    folder = tempfile.mkdtemp(prefix="dbfleet-rehearsal-")
    try:
        os.chown(folder, owner.pw_uid, owner.pw_gid)
        config = readable_copy(params["staged_config"], folder, owner) if params["staged_config"] else params["config"]
        unit = restart.environment(show(params["service"]).get("Environment", ""), params["environment_files"])
        environ = dict(unit, PATH=PATH, HOME=folder, **harmless(folder))
        log = os.path.join(folder, "log")
        begun = clock()
        problem = _try(program, config, environ, log, owner, params["timeout"], clock, sleep)
        return {
            "changed": False,
            "starts": not problem,
            "problem": problem,
            "deprecated": "".join([line.strip() for line in read_text(log).splitlines() if DEPRECATED in line][:1]),
            "seconds": round(clock() - begun, 3),
        }
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def service_user(user):
    # type: (str) -> Any
    try:
        return pwd.getpwnam(user)
    except KeyError:
        raise FleetError("There is no user {0} on this node".format(user), "the user of the service")


def readable_copy(source, folder, owner):
    # type: (str, str, Any) -> str
    """A copy of a file of root's that the user can read."""
    path = os.path.join(folder, "influxdb.conf")
    shutil.copyfile(source, path)
    os.chmod(path, 0o400)
    os.chown(path, owner.pw_uid, owner.pw_gid)
    return path


def _try(program, config, environ, log, owner, limit, clock, sleep):
    # type: (str, str, Dict[str, str], str, Any, int, Callable[[], float], Callable[[float], Any]) -> str
    """Why the server does not come up, "" where it does. It is ended in any case."""
    # timeout ends the server where nobody is left to do so. The user may not reach the program's folder, but can start from there.
    argv = ["timeout", "-k", "10", str(limit + 10), "./" + os.path.basename(program), "-config", config]
    with open(os.devnull, "rb") as nothing, open(log, "wb") as output:
        process = subprocess.Popen(  # pylint: disable=ansible-bad-function
            argv, stdin=nothing, stdout=output, stderr=output, env=environ, cwd=os.path.dirname(program), preexec_fn=lambda: become(owner)
        )
    deadline = clock() + limit
    try:
        while not IS_UP.search(read_text(log)):
            if process.poll() is not None:
                lines = read_text(log).splitlines()
                return complaint(lines) or "".join(lines[-1:]) or "exit code {0}".format(process.returncode)
            if clock() >= deadline:
                return "it was not up after {0} seconds".format(limit)
            sleep(PAUSE)
        return ""
    finally:
        if process.poll() is None:
            process.terminate()
        process.wait()
