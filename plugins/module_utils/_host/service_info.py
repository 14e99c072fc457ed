# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a service under systemd, sysv, upstart or runit. Read-only; `root` prefixes absolute paths in tests.

Every kind of service is described with the keys of NO_SERVICE, name and unit. `processes` is a result of procfs.find():
the product's processes, oldest first. A script's service counts as active only if one of them belongs to it. Only for
a real systemd unit does the key restart say what would prevent a start, and how that start would differ.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import pwd
import re

from .. import _annotations as t  # noqa: F401
from . import procfs, restart, unit_environment, unit_files, unit_start
from .unit_files import properties

UNIT_PROPERTIES = ",".join(
    (
        "LoadState,ActiveState,SubState,UnitFileState,MainPID,User,ExecStart,LimitNOFILE",
        unit_environment.PROPERTIES,
        unit_start.PROPERTIES,
    )
    + restart.SANDBOX
)
RUNIT = "/etc/sv/"
NO_SERVICE = {
    "manager": None,
    "exists": False,
    "active": False,
    "enabled": False,
    "pid": None,
    "user": None,
    "group": None,
    "exec": None,
    "environment_files": [],
    "unit_files": [],
    "scripts": [],
    "restart": {"prevented": [], "differs": []},
}  # type: dict[str, t.Any]


def init_system(run, root=""):
    # type: (t.Callable[[list[str]], t.Any], str) -> str
    """Return the init system: systemd, upstart or sysv."""
    if os.path.isdir(root + "/run/systemd/system"):
        return "systemd"
    response = run(["initctl", "version"])
    return "upstart" if response.rc == 0 and "upstart" in response.out else "sysv"


def service(name, init, processes, run, root=""):
    # type: (str, str, list[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Describe a service of the init system or of runit. User and group are None if unknown."""
    if is_supervised(name, root):
        return runit_service(name, processes, run, root)
    by_script = script_service(name, processes, run, root)
    if init != "systemd":
        return by_script
    response = run(["systemctl", "show", name + ".service", "--property", UNIT_PROPERTIES])
    return systemd_service(name, properties(response.out), processes, by_script, run, root)


def systemd_service(name, shown, processes, by_script, run, root=""):
    # type: (str, dict[str, list[str]], list[dict[str, t.Any]], dict[str, t.Any], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Describe a service from its unit's properties. by_script is the result of script_service().

    A unit that systemd has generated from an init script is treated as that script.
    """
    unit = {key: values[0] for key, values in shown.items()}
    if unit.get("LoadState", "not-found") == "not-found":
        return dict(NO_SERVICE, name=name, unit=name + ".service", manager="systemd")
    main_pid = int(unit.get("MainPID", 0))
    if not main_pid:  # a generated unit has no main process
        main_pid = _oldest_in_unit(unit["Id"], processes, root) or 0

    user = unit.get("User") or by_script["user"]
    if not user:
        user = _process_value(processes, main_pid, "user")
    group = unit.get("Group") or by_script["group"]
    if not group:
        group = _process_value(processes, main_pid, "group") or primary_group(user)

    files = [unit.get("FragmentPath", "")] + unit.get("DropInPaths", "").split()
    description = {
        "name": name,
        "unit": unit["Id"],
        "manager": "systemd",
        "exists": True,
        "active": unit.get("ActiveState") in ("active", "reloading"),
        "enabled": unit.get("UnitFileState", "").startswith("enabled"),
        "pid": main_pid or None,
        "user": user,
        "group": group,
        "exec": None,
        "environment_files": by_script["environment_files"],
        "unit_files": [path for path in files if path and "/systemd/generator" not in path],
        "scripts": by_script["scripts"],
        "restart": {"prevented": [], "differs": []},
    }
    is_generated = by_script["exists"] and "SourcePath" in unit
    if is_generated:
        description["active"] = description["active"] and bool(main_pid)
        description["enabled"] = description["enabled"] or by_script["enabled"]
    else:
        description["exec"] = _masked_command(shown.get("ExecStart", []))
        description["environment_files"] = [path[len(root) :] for path in unit_files.environment_files(shown, root)]
        description["restart"] = _next_start(shown, _process(processes, main_pid), run, root)
    return description


def _next_start(shown, server, run, root):
    # type: (dict[str, list[str]], t.Optional[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> dict[str, list[str]]
    """Return what would prevent a unit's next start, and how it would differ from the running server, if any."""
    if server is None:
        return {"prevented": unit_start.blockers(shown, run, root), "differs": []}
    denied = unit_start.denied(shown, server, root)
    prevented = unit_start.blockers(shown, run, root) or denied
    return restart.record(prevented, restart.differences(shown, server, run, root))


def service_files(found):
    # type: (dict[str, t.Any]) -> list[str]
    """Return the files that define a service. found is the result of service()."""
    paths = []  # type: list[str]
    for key in ("unit_files", "scripts", "environment_files"):
        paths += found[key]
    return paths


def script_service(name, processes, run, root=""):
    # type: (str, list[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Describe a service that an init script or an upstart job starts."""
    candidates = ["/etc/init.d/" + name, "/etc/init/" + name + ".conf"]
    scripts = [path for path in candidates if os.path.exists(root + path)]
    if not scripts:
        return dict(NO_SERVICE, name=name, unit=None, manager="sysv")
    script_text = procfs.read_text(root + scripts[0])
    main_pid = _script_process(name, script_text, processes, run, root)
    defaults_files = ["/etc/default/" + name, "/etc/sysconfig/" + name]
    return {
        "name": name,
        "unit": None,
        "manager": "sysv",
        "exists": True,
        # A script's status alone is unreliable: that of InfluxDB 0.8 exits with 0 for a stopped server.
        "active": bool(main_pid),
        "enabled": _is_script_enabled(name, root),
        "pid": main_pid,
        "user": _process_value(processes, main_pid, "user") or _assigned_name("user", script_text),
        "group": _process_value(processes, main_pid, "group") or _assigned_name("group", script_text),
        "exec": None,
        "environment_files": [path for path in defaults_files if os.path.isfile(root + path)],
        "unit_files": [],
        "scripts": scripts,
        "restart": NO_SERVICE["restart"],
    }


def is_supervised(name, root=""):
    # type: (str, str) -> bool
    """Return whether a service is one of runit."""
    return os.path.isdir(root + RUNIT + name + "/supervise")


def runit_pid(name, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> t.Optional[int]
    # For example: "run: /etc/sv/cloudant: (pid 812) 45s; run: log: ..."
    running = re.match(r"run: \S+: \(pid (\d+)\)", run(["sv", "status", RUNIT + name]).out)
    return int(running.group(1)) if running else None


def runit_service(name, processes, run, root=""):
    # type: (str, list[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Describe a service that runit supervises, as Cloudant Local's."""
    directory = RUNIT + name
    main_pid = runit_pid(name, run)
    user = _process_value(processes, main_pid, "user")
    return dict(
        NO_SERVICE,
        name=name,
        unit=None,
        manager="runit",
        exists=True,
        active=bool(main_pid),
        enabled=not os.path.exists(root + directory + "/down"),
        pid=main_pid,
        user=user,
        group=_process_value(processes, main_pid, "group") or primary_group(user),
        scripts=[directory + "/run"],
    )


def belongs(process, found, root=""):
    # type: (dict[str, t.Any], dict[str, t.Any], str) -> bool
    """Return whether a process is a service's main process or in its control group. found: the result of service()."""
    if process["pid"] == found["pid"]:
        return True
    return found["unit"] in procfs.units(process["pid"], root + "/proc")


def primary_group(user):
    # type: (t.Optional[str]) -> t.Optional[str]
    """Return the group that systemd gives to a unit that names a user and no group (systemd.exec(5))."""
    if not user:
        return None
    try:
        return procfs.group_name(pwd.getpwnam(user).pw_gid)
    except KeyError:
        return None


def _process(processes, pid):
    # type: (list[dict[str, t.Any]], t.Optional[int]) -> t.Optional[dict[str, t.Any]]
    for process in processes:
        if process["pid"] == pid:
            return process
    return None


def _process_value(processes, pid, key):
    # type: (list[dict[str, t.Any]], t.Optional[int], str) -> t.Optional[str]
    """Return the user or the group of the process with this pid, or None if it is not among the processes."""
    process = _process(processes, pid)
    return process[key] if process else None


def _oldest_in_unit(unit, processes, root):
    # type: (str, list[dict[str, t.Any]], str) -> t.Optional[int]
    """Return the pid of the oldest of the processes that are in a unit's control group."""
    for process in processes:
        if unit in procfs.units(process["pid"], root + "/proc"):
            return process["pid"]
    return None


def _masked_command(exec_start):
    # type: (list[str]) -> t.Optional[str]
    """Return the command line in the first { path=... ; argv[]=... ; ... }, without its secrets."""
    if not exec_start:
        return None
    match = re.search(r"argv\[\]=(.*?) ;", exec_start[0] + " ;")
    if not match:
        return None
    return " ".join(procfs.mask_args(match.group(1).split(" ")))


def _script_process(name, script_text, processes, run, root):
    # type: (str, str, list[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> t.Optional[int]
    """Return the process that a script started: the one in its PID file, or else the oldest if its status is 0."""
    pids = [process["pid"] for process in processes]
    if not pids:
        return None
    for path in _pid_files(name, script_text):
        pid = _read_pid(root + path)
        if pid in pids:
            return pid
    is_running = run(["service", name, "status"]).rc == 0
    return pids[0] if is_running else None


def _pid_files(name, script_text):
    # type: (str, str) -> list[str]
    """Return the candidate PID files: those in the script, and those of InfluxDB 0.7 and 0.8."""
    stated = re.findall(r"^\s*pidfile=[\"']?(/[^\s\"'$]+)", script_text, re.IGNORECASE | re.MULTILINE)
    return stated + ["/var/run/{0}.pid".format(name), "/opt/{0}/shared/{0}.pid".format(name)]


def _read_pid(path):
    # type: (str) -> int
    """Return the number in a PID file, or 0."""
    text = procfs.read_text(path).strip()
    return int(text) if text.isdigit() else 0


def _is_script_enabled(name, root):
    # type: (str, str) -> bool
    """Return whether a script starts at boot: by a link in Debian's or Red Hat's directories, or as an upstart job."""
    for link_prefix in ("/etc/rc[2-5].d/S[0-9][0-9]", "/etc/rc.d/rc[2-5].d/S[0-9][0-9]"):
        if glob.glob(root + link_prefix + name):
            return True
    return os.path.exists("{0}/etc/init/{1}.conf".format(root, name))


def _assigned_name(variable, script_text):
    # type: (str, str) -> t.Optional[str]
    """Return the first literal name that a script assigns to a variable, as in USER=influxdb."""
    pattern = r"^\s*" + variable + r"=[\"']?([a-z_][\w-]*)[\"']?\s*$"
    match = re.search(pattern, script_text, re.IGNORECASE | re.MULTILINE)
    return match.group(1) if match else None
