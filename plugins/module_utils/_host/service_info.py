# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a service under systemd, sysv, upstart or runit. Read-only; `root` prefixes absolute paths in tests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import pwd
import re

from . import procfs, restart, unit_environment, unit_files, unit_start
from .unit_files import properties

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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
}  # type: Dict[str, Any]


def init_system(run, root=""):
    # type: (Callable[[List[str]], Any], str) -> str
    """Return the init system: systemd, upstart or sysv."""
    if os.path.isdir(root + "/run/systemd/system"):
        return "systemd"
    response = run(["initctl", "version"])
    return "upstart" if response.rc == 0 and "upstart" in response.out else "sysv"


def service(name, init, processes, run, root=""):
    # type: (str, str, List[Dict[str, Any]], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Describe a service of the init system or of runit. User and group are None if unknown."""
    if os.path.isdir(root + RUNIT + name + "/supervise"):
        return runit_service(name, processes, run, root)
    by_script = script_service(name, processes, run, root)
    if init != "systemd":
        return by_script
    response = run(["systemctl", "show", name + ".service", "--property", UNIT_PROPERTIES])
    return systemd_service(name, properties(response.out), processes, by_script, run, root)


def systemd_service(name, shown, processes, by_script, run, root=""):
    # type: (str, Dict[str, List[str]], List[Dict[str, Any]], Dict[str, Any], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Describe a service from its unit's properties. A unit generated from an init script is treated as that script."""
    first = {key: values[0] for key, values in shown.items()}
    generated = by_script["exists"] and "SourcePath" in first
    if first.get("LoadState", "not-found") == "not-found":
        return dict(NO_SERVICE, name=name, unit=name + ".service", manager="systemd")
    main = int(first.get("MainPID", 0)) or _unit_process(first["Id"], processes, root)
    user = first.get("User") or by_script["user"] or _process_value(processes, main, "user")
    files = [first.get("FragmentPath", "")] + first.get("DropInPaths", "").split()
    environment_files = [path[len(root) :] for path in unit_files.environment_files(shown, root)]
    served = [process for process in processes if process["pid"] == main and not generated]
    denied = [text for one in served for text in unit_start.denied(shown, one, root)]
    return {
        "name": name,
        "unit": first["Id"],
        "manager": "systemd",
        "exists": True,
        "active": first.get("ActiveState") in ("active", "reloading") and (not generated or bool(main)),
        "enabled": first.get("UnitFileState", "").startswith("enabled") or (generated and by_script["enabled"]),
        "pid": main or None,
        "user": user,
        "group": first.get("Group")
        or by_script["group"]
        or _process_value(processes, main, "group")
        or primary_group(user),
        "exec": _command(shown.get("ExecStart", [])) if not generated else None,
        "environment_files": by_script["environment_files"] if generated else environment_files,
        "unit_files": [path for path in files if path and "/systemd/generator" not in path],
        "scripts": by_script["scripts"],
        "restart": {
            "prevented": [] if generated else unit_start.blockers(shown, run, root) or denied,
            "differs": [text for one in served for text in restart.differences(shown, one, run, root)],
        },
    }


def service_files(found):
    # type: (Dict[str, Any]) -> List[str]
    """Return the files that define a service, given the result of service()."""
    return [path for part in ("unit_files", "scripts", "environment_files") for path in found[part]]


def script_service(name, processes, run, root=""):
    # type: (str, List[Dict[str, Any]], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Return a service that an init script or an upstart job starts.

    A process must exist too, because a script's status is unreliable: 0.8's exits with 0 for a stopped server.
    """
    candidates = ["/etc/init.d/" + name, "/etc/init/" + name + ".conf"]
    scripts = [path for path in candidates if os.path.exists(root + path)]
    if not scripts:
        return dict(NO_SERVICE, name=name, unit=None, manager="sysv")
    text = procfs.read_text(root + scripts[0])
    main = _script_process(name, text, processes, run, root)
    return {
        "name": name,
        "unit": None,
        "manager": "sysv",
        "exists": True,
        "active": bool(main),
        "enabled": _enabled_script(name, root),
        "pid": main,
        "user": _process_value(processes, main, "user") or _assigned("user", text),
        "group": _process_value(processes, main, "group") or _assigned("group", text),
        "exec": None,
        "environment_files": [
            path for path in ("/etc/default/" + name, "/etc/sysconfig/" + name) if os.path.isfile(root + path)
        ],
        "unit_files": [],
        "scripts": scripts,
        "restart": NO_SERVICE["restart"],
    }


def runit_service(name, processes, run, root=""):
    # type: (str, List[Dict[str, Any]], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Return a service that runit supervises, as Cloudant Local's. sv status: "run: /etc/sv/cloudant: (pid 812) 45s; run: log: ..."."""
    directory = RUNIT + name
    state = re.match(r"run: \S+: \(pid (\d+)\)", run(["sv", "status", directory]).out)
    main = int(state.group(1)) if state else None
    user = _process_value(processes, main, "user")
    return dict(
        NO_SERVICE,
        name=name,
        unit=None,
        manager="runit",
        exists=True,
        active=bool(main),
        enabled=not os.path.exists(root + directory + "/down"),
        pid=main,
        user=user,
        group=_process_value(processes, main, "group") or primary_group(user),
        scripts=[directory + "/run"],
    )


def belongs(process, found, root=""):
    # type: (Dict[str, Any], Dict[str, Any], str) -> bool
    """Return whether a process is the service's main process or in its unit's control group."""
    return process["pid"] == found["pid"] or found["unit"] in procfs.units(process["pid"], root + "/proc")


def primary_group(user):
    # type: (Optional[str]) -> Optional[str]
    """Return the group that systemd gives to a unit that names a user and no group (systemd.exec(5))."""
    try:
        return procfs.group_name(pwd.getpwnam(user).pw_gid) if user else None
    except KeyError:
        return None


def _process_value(processes, pid, key):
    # type: (List[Dict[str, Any]], Optional[int], str) -> Optional[str]
    return next((process[key] for process in processes if process["pid"] == pid), None)


def _unit_process(unit, processes, root):
    # type: (str, List[Dict[str, Any]], str) -> Optional[int]
    """Return the oldest process in a unit's control group: a unit made from an init script has no main process."""
    inside = [process["pid"] for process in processes if unit in procfs.units(process["pid"], root + "/proc")]
    return inside[0] if inside else None


def _command(values):
    # type: (List[str]) -> Optional[str]
    """Return the command line in { path=... ; argv[]=... ; ... }."""
    match = re.search(r"argv\[\]=(.*?) ;", values[0] + " ;") if values else None
    return " ".join(procfs.mask_args(match.group(1).split(" "))) if match else None


def _script_process(name, text, processes, run, root):
    # type: (str, str, List[Dict[str, Any]], Callable[[List[str]], Any], str) -> Optional[int]
    """Return the process that the script started: the one in its pid file, or else the oldest if the script says it runs."""
    pids = [process["pid"] for process in processes]
    noted = [pid for pid in (_pid(root + path) for path in _pid_files(name, text)) if pid in pids]
    if noted or not pids:
        return noted[0] if noted else None
    return pids[0] if run(["service", name, "status"]).rc == 0 else None


def _pid_files(name, text):
    # type: (str, str) -> List[str]
    """Return the candidate PID files: those in the script, and those of InfluxDB 0.7 and 0.8."""
    stated = re.findall(r"^\s*pidfile=[\"']?(/[^\s\"'$]+)", text, re.IGNORECASE | re.MULTILINE)
    return stated + ["/var/run/{0}.pid".format(name), "/opt/{0}/shared/{0}.pid".format(name)]


def _pid(path):
    # type: (str) -> int
    text = procfs.read_text(path).strip()
    return int(text) if text.isdigit() else 0


def _enabled_script(name, root):
    # type: (str, str) -> bool
    """Return whether a script starts at boot: Debian's and Red Hat's directories of links, or an upstart job."""
    patterns = ["/etc/rc[2-5].d/S[0-9][0-9]", "/etc/rc.d/rc[2-5].d/S[0-9][0-9]"]
    links = [path for pattern in patterns for path in glob.glob(root + pattern + name)]
    return bool(links) or os.path.exists("{0}/etc/init/{1}.conf".format(root, name))


def _assigned(variable, text):
    # type: (str, str) -> Optional[str]
    match = re.search(r"^\s*" + variable + r"=[\"']?([a-z_][\w-]*)[\"']?\s*$", text, re.IGNORECASE | re.MULTILINE)
    return match.group(1) if match else None
