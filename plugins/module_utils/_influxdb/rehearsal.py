# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test-starts influxd as its service would, on empty directories and free ports.

A valid configuration can still fail at startup, for example on a missing types.db or an unreadable certificate.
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
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.error_output import error_line
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.procfs import read_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import staging

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

IS_UP = re.compile("Listening for signals")
"""Logged at level info by 0.9 and later once all services are open."""

DEPRECATED = "deprecated config"
"""Logged for a section that has its old name (influxdata/influxdb, cmd/influxd/run/config.go)."""

LISTENERS = ("GRAPHITE", "COLLECTD", "OPENTSDB", "UDP")
MAX_LISTENERS = 20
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


def isolating_environment(directory):
    # type: (str) -> Dict[str, str]
    """Return environment variables that isolate a test server from production's data, ports and peers.

    Port 0 selects a free port. influxd ignores variables for unknown or absent settings.
    """
    found = {"INFLUXDB_{0}_DIR".format(name): os.path.join(directory, name) for name in ("META", "DATA")}
    found["INFLUXDB_DATA_WAL_DIR"] = os.path.join(directory, "WAL")
    found.update(INFLUXDB_REPORTING_DISABLED="true", INFLUXDB_LOGGING_LEVEL="info", INFLUXDB_HTTP_UNIX_SOCKET_ENABLED="false")
    for name in ("SUBSCRIBER", "CONTINUOUS_QUERIES", "RETENTION", "MONITOR_STORE", "IFQL"):
        found["INFLUXDB_{0}_ENABLED".format(name)] = "false"
    found["INFLUXDB_HTTP_ACCESS_LOG_PATH"] = os.devnull
    for name in ["HTTP_", "ADMIN_", ""] + [name + "_" for name in input_sections(MAX_LISTENERS)]:
        found["INFLUXDB_{0}BIND_ADDRESS".format(name)] = "127.0.0.1:0"
    return found


def rehearse(params, show, clock, sleep):
    # type: (Dict[str, Any], Callable[[str], Dict[str, str]], Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
    """Return the result of influxdb_rehearsal. show(service) returns the unit's properties."""
    if not params["package"]:
        return _rehearse(params["program"], params, show, clock, sleep)
    unpacked = params["package"] + ".unpacked"  # /tmp may be mounted noexec
    try:
        staging.unpack(params["package"], unpacked, params["program"])
        return _rehearse(unpacked + params["program"], params, show, clock, sleep)
    finally:
        shutil.rmtree(unpacked, ignore_errors=True)


def _rehearse(program, params, show, clock, sleep):
    # type: (str, Dict[str, Any], Callable[[str], Dict[str, str]], Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
    owner = service_user(params["user"])
    directory = tempfile.mkdtemp(prefix="dbfleet-rehearsal-")
    try:
        os.chown(directory, owner.pw_uid, owner.pw_gid)
        config = readable_copy(params["staged_config"], directory, owner) if params["staged_config"] else params["config"]
        unit = restart.environment(show(params["service"]).get("Environment", ""), params["environment_files"])
        environ = dict(unit, PATH=PATH, HOME=directory, **isolating_environment(directory))
        log = os.path.join(directory, "log")
        begun = clock()
        problem = _startup_error(program, config, environ, log, owner, params["timeout"], clock, sleep)
        return {
            "changed": False,
            "starts": not problem,
            "problem": problem,
            "deprecated": "".join([line.strip() for line in read_text(log).splitlines() if DEPRECATED in line][:1]),
            "seconds": round(clock() - begun, 3),
        }
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def service_user(user):
    # type: (str) -> Any
    try:
        return pwd.getpwnam(user)
    except KeyError:
        raise FleetError("There is no user {0} on this node".format(user), "the user of the service")


def readable_copy(source, directory, owner):
    # type: (str, str, Any) -> str
    """Copy a root-owned file so that the user can read it."""
    path = os.path.join(directory, "influxdb.conf")
    shutil.copyfile(source, path)
    os.chmod(path, 0o400)
    os.chown(path, owner.pw_uid, owner.pw_gid)
    return path


def _startup_error(program, config, environ, log, owner, limit, clock, sleep):
    # type: (str, str, Dict[str, str], str, Any, int, Callable[[], float], Callable[[float], Any]) -> str
    """Start and stop the server. Return its startup error, or ""."""
    # timeout stops an orphaned server. A relative path works even if the user cannot traverse the binary's parents.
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
                return error_line(lines) or "".join(lines[-1:]) or "exit code {0}".format(process.returncode)
            if clock() >= deadline:
                return "it was not up after {0} seconds".format(limit)
            sleep(PAUSE)
        return ""
    finally:
        if process.poll() is None:
            process.terminate()
        process.wait()
