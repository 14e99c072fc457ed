#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: cloudant_config_info
short_description: (internal) Read the configuration files of a node of Apache CouchDB or Cloudant Local
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs on a node, and reads C(vm.args) and the ini files in order of increasing precedence.
  - The files hold secrets, so set C(no_log) on the task.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.cloudant.etc_dir
options:
  version:
    description: The CouchDB version that reads the files, for RV(files[].first_wins).
    type: str
  target:
    description: The version that is to replace O(version), or the same one. Enables RV(findings).
    type: str
  members:
    description: The versions in the cluster.
    type: list
    elements: str
    default: []
  state_dir:
    description: The state directory, whose backups and staged packages are examined for RV(findings).
  package:
    description: The name of the installed package, whose scripts are examined for RV(findings).
    type: str
    default: couchdb
  scripts:
    description: The maintainer scripts of the package of O(target), if it is not staged.
    type: list
    elements: str
    default: []
  locate:
    description: Return only RV(locations), which has no secrets. Needs O(version) and a running Apache CouchDB.
    type: bool
    default: false
notes:
  - Needs nothing but Python on the node.
seealso:
  - module: dbfleet.upgrade.cloudant_node_info
"""

EXAMPLES = r"""
- name: Read the configuration
  dbfleet.upgrade.cloudant_config_info:
  become: true
  register: configuration
  no_log: true

- name: Show the file that the configuration API writes to
  ansible.builtin.debug:
    var: configuration.files[-1].path
"""

RETURN = r"""
files:
  description: The ini files, in order of increasing precedence.
  returned: unless O(locate=true)
  type: list
  elements: dict
  contains:
    path:
      description: Path of the file.
      type: str
      sample: /opt/couchdb/etc/local.ini
    content:
      description: Its text.
      type: str
    writable:
      description: Whether the user of the task may write to it.
      type: bool
    first_wins:
      description: Whether the first of a repeated key counts, as before CouchDB 3.3. Present if O(version) is given.
      type: bool
findings:
  description: Preflight findings about the files, without their values.
  returned: if O(target) is given
  type: list
  elements: dict
vm_args:
  description: Text of C(vm.args), with which Erlang is started. Empty where there is none.
  returned: unless O(locate=true)
  type: str
locations:
  description: The paths that a full backup needs, and the server's address and log file.
  returned: if O(locate=true)
  type: dict
"""

import io
import os

from ..module_utils import _limits
from ..module_utils._couchdb.api.api import api_version
from ..module_utils._couchdb.backup.locations import Installation
from ..module_utils._couchdb.config import config_checks, erlang, package_scripts
from ..module_utils._couchdb.config.config import ini_files
from ..module_utils._errors import run_module
from ..module_utils._host.command import run_command
from ..module_utils._runtime.current import runtime
from ..module_utils._version_rules.couchdb import LAST_KEY_WINS

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "etc_dir": {"type": "path", "default": "/opt/couchdb/etc"},
    "version": {"type": "str"},
    "target": {"type": "str"},
    "members": {"type": "list", "elements": "str", "default": []},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "package": {"type": "str", "default": "couchdb"},
    "scripts": {"type": "list", "elements": "str", "default": []},
    "locate": {"type": "bool", "default": False},
}


def info(etc, version=None):
    # type: (str, Optional[str]) -> Dict[str, Any]
    """Return the ini files and vm.args. With a version, each file says whether the first of a repeated key wins."""
    files = []  # type: List[Dict[str, Any]]
    for path in ini_files(etc):
        files.append({"path": path, "content": _read(path), "writable": os.access(path, os.W_OK)})
    if version:
        for ini_file in files:
            ini_file["first_wins"] = not LAST_KEY_WINS.applies_to(api_version({"version": version}))

    vm_args_path = os.path.join(etc, "vm.args")
    vm_args = _read(vm_args_path) if os.path.exists(vm_args_path) else ""
    return {"changed": False, "files": files, "vm_args": vm_args}


def _read(path):
    # type: (str) -> str
    """Return the text of a configuration file, or raise FleetError if it exceeds the size limit."""
    with io.open(path, encoding="utf-8", errors="replace") as source:
        _limits.CONFIGURATION.check(path, os.path.getsize(path))
        return source.read()


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Return the configuration files and, with a target version, the findings about an upgrade to it."""
    if params["locate"]:
        return {"changed": False, "locations": Installation(params["etc_dir"], params["version"]).locations()}
    result = info(params["etc_dir"], params["version"])
    if params["target"]:
        scripts = package_scripts.of_node(params["package"], params["state_dir"], params["target"], run_command)
        erlang_arguments = []  # type: List[str]
        for process in runtime().processes(erlang.PROGRAM):
            erlang_arguments.extend(process["args"])
        result["findings"] = config_checks.check(params, scripts + params["scripts"], erlang_arguments)
    return result


if __name__ == "__main__":
    run_module(execute, ARGUMENTS, required_by={"target": "version"}, required_if=[("locate", True, ["version"])])
