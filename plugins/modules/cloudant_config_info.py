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
dangling_links:
  description: The links to nothing that CouchDB takes for ini files. It does not start with one.
  returned: if there are any
  type: list
  elements: str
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

from ..module_utils._errors import run_module
from ..module_utils._operations.cloudant_config_info import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
