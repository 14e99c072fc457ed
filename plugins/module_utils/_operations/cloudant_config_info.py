# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads vm.args and the ini files of a CouchDB or Cloudant Local node, in order of increasing precedence.

The files hold secrets, so the step's task needs no_log.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from .. import _annotations as t  # noqa: F401
from .. import _limits
from .._couchdb.api.api import api_version
from .._couchdb.backup.locations import Installation
from .._couchdb.config import config_checks, erlang, package_scripts
from .._couchdb.config.config import dangling_ini_links, ini_files
from .._host.command import run_command
from .._runtime.current import runtime
from .._version_rules.couchdb import LAST_KEY_WINS

ARGUMENTS = {
    "etc_dir": {"type": "path", "default": "/opt/couchdb/etc"},
    "version": {"type": "str"},
    "target": {"type": "str"},  # the version that is to replace version, or the same one
    "members": {"type": "list", "elements": "str", "default": []},  # the versions in the cluster
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "package": {"type": "str", "default": "couchdb"},
    "scripts": {"type": "list", "elements": "str", "default": []},  # the target's package scripts, if it is not staged
    "locate": {"type": "bool", "default": False},  # return only locations, without secrets; needs a running CouchDB
}
SPEC = {
    "argument_spec": ARGUMENTS,
    "required_by": {"target": "version"},
    "required_if": [("locate", True, ["version"])],
}  # type: dict[str, t.Any]


def info(etc, version=None):
    # type: (str, t.Optional[str]) -> dict[str, t.Any]
    """Return the ini files and vm.args. With a version, each file says whether the first of a repeated key wins."""
    files = []  # type: list[dict[str, t.Any]]
    for path in ini_files(etc):
        files.append({"path": path, "content": _read(path), "writable": os.access(path, os.W_OK)})
    if version:
        for ini_file in files:
            ini_file["first_wins"] = not LAST_KEY_WINS.applies_to(api_version({"version": version}))

    vm_args_path = os.path.join(etc, "vm.args")
    vm_args = _read(vm_args_path) if os.path.exists(vm_args_path) else ""
    result = {"changed": False, "files": files, "vm_args": vm_args}  # type: dict[str, t.Any]
    dangling_links = dangling_ini_links(etc)
    if dangling_links:
        result["dangling_links"] = dangling_links
    return result


def _read(path):
    # type: (str) -> str
    """Return the text of a configuration file, or raise FleetError if it exceeds the size limit."""
    with io.open(path, encoding="utf-8", errors="replace") as source:
        _limits.CONFIGURATION.check(path, os.path.getsize(path))
        return source.read()


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the configuration files and, with a target version, the findings about an upgrade to it."""
    if params["locate"]:
        return {"changed": False, "locations": Installation(params["etc_dir"], params["version"]).locations()}
    result = info(params["etc_dir"], params["version"])
    if params["target"]:
        scripts = package_scripts.of_node(params["package"], params["state_dir"], params["target"], run_command)
        erlang_arguments = []  # type: list[str]
        for process in runtime().processes(erlang.PROGRAM):
            erlang_arguments.extend(process["args"])
        result["findings"] = config_checks.check(params, scripts + params["scripts"], erlang_arguments)
    return result
