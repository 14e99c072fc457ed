# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the binaries of a service that no package owns. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _release
from ..._host.account import account_for
from ..conffiles import staged
from . import tar_file

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def detect(names, service, processes, state_dir, run):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]], str, Callable[..., Any]) -> Dict[str, Any]
    """Return node_info's package fields for an archive install, or {}. names has the keys package and program."""
    program = names["program"]
    if program not in tar_file.TOOLS or names["package"] == "influxdb2":  # 2.x is supported only as a package
        return {}
    candidates = (service["exec"] or "").split()
    candidates += [path for one in processes if one["service"] for path in (one["args"][0], one["exe"])]
    # Recovery and rollback need the staged record if a script starts the stopped service, or if the service has a custom name.
    candidates += [one.get("binary", "") for one in staged(os.path.join(state_dir, "stage"))]
    binary = next(
        (
            path
            for path in candidates
            if os.path.isabs(path) and os.path.basename(path) == program and architecture(path)
        ),
        "",
    )
    found = fields(binary, run, service) if binary and not _is_packaged(binary, run) else {}
    # A data node and InfluxDB OSS have the same binary and service names.
    if not found.get("version") or (found["name"] == "influxdb") != (names["package"] == "influxdb"):
        return {}
    return dict(found, manager="archive", installed=True, status="installed", upstream=found["version"], binary=binary)


def fields(binary, run, service=None):
    # type: (str, Callable[..., Any], Optional[Dict[str, Any]]) -> Dict[str, str]
    """Return name, version and arch of an installed server."""
    found = version(binary, run, service)
    return {
        "name": tar_file.package_name(found, os.path.basename(binary)),
        "version": found,
        "arch": architecture(binary),
    }


def version(binary, run, service=None):
    # type: (str, Callable[..., Any], Optional[Dict[str, Any]]) -> str
    """Return the version that a server binary prints, or "". It runs as the service's user, who may be able to replace it."""
    output = run([binary, "version"], account=account_for(binary, service)).out if os.path.exists(binary) else ""
    match = re.search(r"^InfluxDB\D*(\d\S*)", output, re.MULTILINE)
    return str(_release.canonical(match.group(1))) if match and _release.FORM.match(match.group(1)) else ""


def architecture(path):
    # type: (str) -> str
    """Return the architecture of an executable, or "" for a script or a missing file."""
    if not os.path.isfile(path):
        return ""
    with open(path, "rb") as stream:
        return tar_file.architecture(stream.read(20))


def binaries(binary, run):
    # type: (str, Callable[..., Any]) -> Dict[str, str]
    """Return the real paths of the server and its installed tools, by name. Wrapper scripts and packaged tools are left out."""
    server, real = os.path.basename(binary), os.path.realpath(binary)
    found = {server: real}
    for directory in (os.path.dirname(binary), os.path.dirname(real)):
        tools = {name: os.path.realpath(os.path.join(directory, name)) for name in tar_file.TOOLS.get(server, ())}
        found.update((name, path) for name, path in tools.items() if architecture(path) and not _is_packaged(path, run))
    return found


def _is_packaged(path, run):
    # type: (str, Callable[..., Any]) -> bool
    return any(run(query + [os.path.realpath(path)]).rc == 0 for query in (["dpkg-query", "-S"], ["rpm", "-qf"]))
