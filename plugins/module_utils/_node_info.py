# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the result of node_info: machine, package, service, processes and state. It changes nothing.

The parameter root prefixes paths in tests.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import platform
import re
import time

from . import _annotations as t
from . import _limits
from ._errors import FleetError
from ._host import containers, procfs, restart
from ._host.command import run_command
from ._host.run_state import disk, refuse_during_restore, state, wait_for_swap
from ._host.service_info import belongs, init_system, service
from ._owners import survey
from ._packages.archive import installation
from ._packages.builds import host_distribution
from ._packages.installed import architecture, of_image, package, unprotected_conffiles
from ._runtime.current import runtime

Runner = t.Callable[[t.List[str]], t.Any]

SECRET_SETTING = re.compile(
    # Only at the start of a word, or a long one would be searched again from each of its characters.
    r"""(?<![\w.-])(?=[\w.-]*(?:password|secret|token|license-key))"""
    r"""([\w.-]+["']?[ \t]*[=:][ \t]*)(?:"(?:[^"\\\n]|\\.)+"|'[^'\n]+')""",
    re.IGNORECASE,
)
"""Matches secrets in TOML and JSON. Unquoted values are numbers or booleans."""
UNMASKABLE = ("\0", '"""', "'''")
"""In UTF-16, and in values of several lines, SECRET_SETTING finds nothing."""

PROXY_VARIABLES = ("http_proxy", "https_proxy", "all_proxy")
CONFIG_IN_IMAGE = "/etc/influxdb/influxdb.conf"


def inspect_node(options, uid):
    # type: (dict[str, t.Any], int) -> dict[str, t.Any]
    """Wait up to options["wait"] seconds for a running swap, then return describe(). uid must be root's."""
    if uid != 0:
        raise FleetError(
            "The module runs as uid {0} and cannot see other users' processes and files".format(uid),
            "root",
            "set become: true",
        )
    wait_for_swap(options["state_dir"], options["wait"], time.sleep)
    refuse_during_restore(options["state_dir"])
    return describe(options, run_command, time.time())


def describe(options, run, now, root=""):
    # type: (dict[str, t.Any], Runner, float, str) -> dict[str, t.Any]
    """Return the result of node_info.

    options: package, program, service, product, environment_prefix, state_dir, others and files.
    """
    state_dir = options["state_dir"]
    init = init_system(run, root)
    own_names = {key: options[key] for key in ("package", "program", "service")}
    own = _describe_product(own_names, options, init, run, root)
    others = [_describe_product(names, options, init, run, root) for names in options["others"]]
    for names, other in zip(options["others"], others):
        if names.get("product"):
            other["state"] = state(state_dir, names["product"])
    packages = [product["package"] for product in [own] + others]
    node = dict(
        own,
        unprotected_conffiles=unprotected_conffiles(packages, state_dir, run, root),
        machine=machine(init, run, now),
        state=state(state_dir, options.get("product") or ""),
        disk={"state_dir": disk(state_dir)},
    )
    files = {path: file(root + path, is_note=path.startswith(state_dir + "/")) for path in options["files"]}
    return {"node": node, "others": others, "files": files}


def _describe_product(names, options, init, run, root):
    # type: (dict[str, t.Any], dict[str, t.Any], str, Runner, str) -> dict[str, t.Any]
    """Return the package, service, processes and environment of one product.

    names: its package, program and service.
    options: those that hold for every product: environment_prefix, state_dir and survey.
    """
    if runtime().selection:
        return _describe_container(names, options, run)
    proc = root + "/proc"
    processes = procfs.find(names["program"], proc)
    service_info = service(names["service"], init, processes, run, root)
    for process in processes:
        process["service"] = belongs(process, service_info, root)
        process["unit"] = procfs.service_unit(process["pid"], proc)

    package_info = package(names["package"], run, root)
    if not package_info["installed"]:
        package_info.update(installation.detect(names, service_info, processes, options["state_dir"], run))
    owners = {}  # type: dict[str, t.Any]
    if options.get("survey", True):
        owners = survey.describe(package_info, service_info, processes, run, root)

    product = {
        "package": package_info,
        "managed_by": owners,
        "service": service_info,
        "processes": processes,
        "containers": containers.names(names["program"], run, proc),
        "environment": {},
        "has_proxy": False,
    }  # type: dict[str, t.Any]
    main_pid = service_info["pid"]
    if main_pid:
        if options["environment_prefix"]:
            product["environment"] = procfs.environment(main_pid, options["environment_prefix"], proc)
        variables = procfs.environment(main_pid, "", proc) or {}
        product["has_proxy"] = any(name.lower() in PROXY_VARIABLES for name in variables)
    return product


def _describe_container(names, options, run):
    # type: (dict[str, t.Any], dict[str, t.Any], Runner) -> dict[str, t.Any]
    """Return _describe_product() for a container, whose image stands for the package, and whose definition for the unit."""
    container = runtime()  # type: t.Any
    selection = container.selection
    version = selection["version"] if names["package"] == selection["package"] else None
    package_info = of_image(names["package"], version)
    package_info.update(revision=selection.get("revision", ""), target_revision=selection.get("target_revision", ""))

    processes = []
    running = container.processes(names["program"])
    if running:
        processes.append(dict(running[0], service=True, unit=None))
    service_info = dict(container.service(""), enabled=selection["enabled"], unit_files=selection["files"])

    variables = container.next_variables("", [])
    edits = []
    for path in _config_files(container, variables):
        if processes and restart.is_newer(path, processes[0]["started"]):
            edits.append(restart.edited(path))

    owners = {"found": []}  # type: dict[str, t.Any]
    if options.get("survey", True):
        owners = survey.describe(dict(package_info, installed=False), service_info, [], run)
    for name, source in selection["updaters"]:
        owners["found"].append({"kind": "images", "name": name, "source": source})

    environment = {}  # type: dict[str, str]
    if options["environment_prefix"]:
        environment = procfs.masked(variables, options["environment_prefix"])
    return {
        "package": package_info,
        "managed_by": owners,
        "service": dict(service_info, restart=restart.record([], edits)),
        "processes": processes,
        "containers": [],
        "environment": environment,
        "has_proxy": False,
    }


def _config_files(container, variables):
    # type: (t.Any, dict[str, str]) -> list[str]
    """Return the host's paths of the files that a container's variables and arguments name, or else of the default."""
    words = [variables.get("INFLUXDB_CONFIG_PATH", "")] + container.invocation()["args"]
    paths = re.findall(r"/\S+\.conf\b", " ".join(words))
    if not paths:
        paths = [CONFIG_IN_IMAGE]
    return [container.layout.host_path(path) for path in paths]


def file(path, is_note=False):
    # type: (str, bool) -> dict[str, str]
    """Return a file as slurp does, with content or msg, and without secrets.

    is_note: whether it is a file of the state directory, which is not masked.
    """
    limit = _limits.DOCUMENT if is_note else _limits.CONFIGURATION
    try:
        text = limit.read(path).decode("latin-1")  # keeps every byte
    except (IOError, OSError) as error:
        return {"msg": "{0}: {1}".format(path, error.strerror)}
    if not is_note:
        if any(mark in text for mark in UNMASKABLE):
            return {"msg": "{0} may hold secrets that cannot be masked".format(path)}
        text = SECRET_SETTING.sub(r'\1"{0}"'.format(procfs.MASK), text)
        text = procfs.mask_logins(text)
    return {"content": base64.b64encode(text.encode("latin-1")).decode("ascii")}


def machine(init, run, now):
    # type: (str, Runner, float) -> dict[str, t.Any]
    """Return the machine facts."""
    return {
        "hostname": platform.node(),
        "arch": architecture(run),
        "distribution": host_distribution(),
        "init": init,
        "python": platform.python_version(),
        "time": round(now, 3),
    }
