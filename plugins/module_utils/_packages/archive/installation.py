# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the binaries of a service that no package owns. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ... import _release
from ..._host.account import account_for
from ..conffiles import staged
from ..installed import owner_of
from . import tar_file


def detect(names, service, processes, state_dir, run):
    # type: (dict[str, t.Any], dict[str, t.Any], list[dict[str, t.Any]], str, t.Callable[..., t.Any]) -> dict[str, t.Any]
    """Return node_info's package fields for an archive install, or {}. names has the keys package and program."""
    program = names["program"]
    if program not in tar_file.TOOLS or names["package"] == "influxdb2":  # 2.x is supported only as a package
        return {}
    binary = _find_server(program, service, processes, state_dir)
    if not binary or _is_packaged(binary, run):
        return {}
    server = fields(binary, run, service)
    if not server["version"]:
        return {}
    # A data node and InfluxDB OSS have the same binary and service names.
    is_oss = server["name"] == "influxdb"
    is_oss_wanted = names["package"] == "influxdb"
    if is_oss != is_oss_wanted:
        return {}
    return dict(
        server, manager="archive", installed=True, status="installed", upstream=server["version"], binary=binary
    )


def _find_server(program, service, processes, state_dir):
    # type: (str, dict[str, t.Any], list[dict[str, t.Any]], str) -> str
    """Return the first executable of this name in the service's command, its processes or a staged record, or ""."""
    candidates = (service["exec"] or "").split()
    for process in processes:
        if process["service"]:
            candidates += [process["args"][0], process["exe"]]
    # Recovery and rollback need the staged record if a script starts the stopped service, or if the service has a
    # custom name.
    candidates += [record.get("binary", "") for record in staged(os.path.join(state_dir, "stage"))]
    for path in candidates:
        if os.path.isabs(path) and os.path.basename(path) == program and _is_elf(path):
            return path
    return ""


def fields(binary, run, service=None):
    # type: (str, t.Callable[..., t.Any], t.Optional[dict[str, t.Any]]) -> dict[str, str]
    """Return name, version and arch of an installed server."""
    server_version = version(binary, run, service)
    return {
        "name": tar_file.package_name(server_version, os.path.basename(binary)),
        "version": server_version,
        "arch": architecture(binary),
    }


def version(binary, run, service=None):
    # type: (str, t.Callable[..., t.Any], t.Optional[dict[str, t.Any]]) -> str
    """Return the version that a server binary prints, or ""."""
    if not os.path.exists(binary):
        return ""
    # It runs as the service's user, who may be able to replace it.
    output = run([binary, "version"], account=account_for(binary, service)).out
    printed = re.search(r"^InfluxDB\D*(\d\S*)", output, re.MULTILINE)
    if not printed or not _release.FORM.match(printed.group(1)):
        return ""
    return str(_release.canonical(printed.group(1)))


def architecture(path):
    # type: (str) -> str
    """Return the architecture of an executable, or "" for a script or a missing file."""
    if not os.path.isfile(path):
        return ""
    with open(path, "rb") as stream:
        return tar_file.architecture(stream.read(tar_file.ELF_HEAD_BYTES))


def _is_elf(path):
    # type: (str) -> bool
    return bool(architecture(path))


def binaries(binary, run):
    # type: (str, t.Callable[..., t.Any]) -> dict[str, str]
    """Return the real paths of the server and its installed tools, by name.

    Tools are searched beside the server, and beside its real path, which wins. Wrapper scripts and packaged tools are
    left out.
    """
    server = os.path.basename(binary)
    real_binary = os.path.realpath(binary)
    paths = {server: real_binary}
    for directory in (os.path.dirname(binary), os.path.dirname(real_binary)):
        for tool in tar_file.TOOLS.get(server, ()):
            path = os.path.realpath(os.path.join(directory, tool))
            if _is_elf(path) and not _is_packaged(path, run):
                paths[tool] = path
    return paths


def _is_packaged(path, run):
    # type: (str, t.Callable[..., t.Any]) -> bool
    """Return whether dpkg or rpm owns a file."""
    real_path = os.path.realpath(path)
    return any(owner_of(real_path, manager, run) for manager in ("dpkg", "rpm"))
