# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the result of node_info: machine, package, service, processes and state. Read-only; `root` prefixes paths in tests."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import platform
import re
import time

from . import _limits
from ._errors import FleetError
from ._host import containers, procfs, restart
from ._host.command import run_command
from ._host.run_state import disk, state, wait_for_swap
from ._host.service_info import belongs, init_system, service
from ._owners import survey
from ._packages.archive import installation
from ._packages.installed import architecture, of_image, package, unprotected_conffiles
from ._runtime.current import runtime

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SECRET_SETTING = re.compile(
    # Only at the start of a word, or a long one would be searched again from each of its characters.
    r"""(?<![\w.-])(?=[\w.-]*(?:password|secret|token|license-key))"""
    r"""([\w.-]+["']?[ \t]*[=:][ \t]*)(?:"(?:[^"\\\n]|\\.)+"|'[^'\n]+')""",
    re.IGNORECASE,
)
"""Matches secrets in TOML and JSON. Unquoted values are numbers or booleans."""
UNMASKABLE = ("\0", '"""', "'''")
"""In UTF-16, and in values of several lines, SECRET_SETTING finds nothing."""

PROXIES = ("http_proxy", "https_proxy", "all_proxy")


def inspect_node(options, uid):
    # type: (Dict[str, Any], int) -> Dict[str, Any]
    """Wait up to options["wait"] seconds for a running swap, then return describe(). uid must be root's."""
    if uid != 0:
        raise FleetError(
            "The module runs as uid {0} and cannot see other users' processes and files".format(uid),
            "root",
            "set become: true",
        )
    wait_for_swap(options["state_dir"], options["wait"], time.sleep)
    return describe(options, run_command, time.time())


def describe(options, run, now, root=""):
    # type: (Dict[str, Any], Callable[[List[str]], Any], float, str) -> Dict[str, Any]
    """Return the result of node_info. options: package, program, service, environment_prefix, state_dir, others, files."""
    init = init_system(run, root)
    products = [_product(names, options, init, run, root) for names in [options] + options["others"]]
    return {
        "node": dict(
            products[0],
            unprotected_conffiles=unprotected_conffiles(
                [one["package"] for one in products], options["state_dir"], run, root
            ),
            machine=machine(init, run, now),
            state=state(options["state_dir"]),
            disk={"state_dir": disk(options["state_dir"])},
        ),
        "others": products[1:],
        "files": {path: file(root + path, path.startswith(options["state_dir"] + "/")) for path in options["files"]},
    }


def _product(names, options, init, run, root):
    # type: (Dict[str, Any], Dict[str, Any], str, Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Return the package, service, processes and environment of one product. names: package, program, service."""
    if runtime().selection:
        return _in_container(names, options, run)
    processes = procfs.find(names["program"], root + "/proc")
    found = service(names["service"], init, processes, run, root)
    for process in processes:
        process["service"] = belongs(process, found, root)
        process["unit"] = procfs.service_unit(process["pid"], root + "/proc")
    main, prefix = found["pid"], options["environment_prefix"]
    packaged = package(names["package"], run, root)
    if not packaged["installed"]:
        packaged.update(installation.detect(names, found, processes, options["state_dir"], run))
    surveys = options.get("survey", True)
    return {
        "package": packaged,
        "managed_by": survey.describe(packaged, found, processes, run, root) if surveys else {},
        "service": found,
        "processes": processes,
        "containers": containers.names(names["program"], run, root + "/proc"),
        "environment": procfs.environment(main, prefix, root + "/proc") if main and prefix else {},
        "has_proxy": bool(main)
        and any(name.lower() in PROXIES for name in procfs.environment(main, "", root + "/proc") or ()),
    }


def _in_container(names, options, run):
    # type: (Dict[str, Any], Dict[str, Any], Callable[[List[str]], Any]) -> Dict[str, Any]
    """The image stands for the package, and the definition for the unit."""
    server, prefix = runtime(), options["environment_prefix"]  # type: Any, str
    selected = server.selection
    packaged = of_image(names["package"], selected["version"] if names["package"] == selected["package"] else None)
    packaged.update(revision=selected.get("revision", ""), target_revision=selected.get("target_revision", ""))
    processes = [dict(one, service=True, unit=None) for one in server.processes(names["program"])[:1]]
    found = dict(server.service(""), enabled=selected["enabled"], unit_files=selected["files"])
    variables = server.next_variables("", [])
    named = re.findall(
        r"/\S+\.conf\b", " ".join([variables.get("INFLUXDB_CONFIG_PATH", "")] + server.invocation()["args"])
    )
    configs = [server.layout.host_path(path) for path in named or ["/etc/influxdb/influxdb.conf"]]
    edited = [
        restart.EDITED.format(path) for path in configs for one in processes if restart.is_newer(path, one["started"])
    ]
    owners = (
        survey.describe(dict(packaged, installed=False), found, [], run)
        if options.get("survey", True)
        else {"found": []}
    )
    owners["found"] += [{"kind": "images", "name": name, "source": source} for name, source in selected["updaters"]]
    return {
        "package": packaged,
        "managed_by": owners,
        "service": dict(found, restart={"prevented": [], "differs": edited}),
        "processes": processes,
        "containers": [],
        "environment": procfs.masked(variables, prefix) if prefix else {},
        "has_proxy": False,
    }


def file(path, is_note=False):
    # type: (str, bool) -> Dict[str, str]
    """Return a file as slurp does, with content or msg, and without secrets. is_note: a state file, which is not masked."""
    try:
        text = (_limits.DOCUMENT if is_note else _limits.CONFIGURATION).read(path).decode("latin-1")  # keeps every byte
    except (IOError, OSError) as error:
        return {"msg": "{0}: {1}".format(path, error.strerror)}
    if not is_note:
        if any(mark in text for mark in UNMASKABLE):
            return {"msg": "{0} may hold secrets that cannot be masked".format(path)}
        text = procfs.mask_logins(SECRET_SETTING.sub(r'\1"{0}"'.format(procfs.MASK), text))
    return {"content": base64.b64encode(text.encode("latin-1")).decode("ascii")}


def machine(init, run, now):
    # type: (str, Callable[[List[str]], Any], float) -> Dict[str, Any]
    """Return the machine facts."""
    return {
        "hostname": platform.node(),
        "arch": architecture(run),
        "init": init,
        "python": platform.python_version(),
        "time": round(now, 3),
    }
