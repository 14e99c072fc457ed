#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_handback
short_description: (internal) Report what a change means for a node's configuration management, and hold its package
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Records the installed package and the service's settings before a change, and returns the differences after it.
  - Returns the names of settings, never their values.
extends_documentation_fragment:
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.service
options:
  state:
    description: V(recorded) saves the baseline. V(returned) compares with it, removes it, and applies O(hold).
    type: str
    choices: [recorded, returned]
    required: true
  id:
    description: Name of the change.
    type: str
    default: ''
  packages:
    description: Names that the product's package has before or after the change. The first installed one counts.
    type: list
    elements: str
    required: true
  files:
    description: Configuration files outside the usual directories of the service and the packages.
    type: list
    elements: str
    default: []
  keep:
    description: Keep the existing baseline, because the change is unfinished.
    type: bool
    default: false
  hold:
    description: Hold the package. A versionlock entry that this module wrote is moved to the installed version in any case.
    type: bool
    default: false
attributes:
  check_mode:
    support: full
    description: Reports whether the baseline or the hold would change.
  diff_mode:
    support: none
    description: The files may contain secrets.
"""

EXAMPLES = r"""
- name: Hold InfluxDB
  dbfleet.upgrade.node_handback:
    state: returned
    packages: [influxdb2, influxdb]
    service: influxdb
    hold: true
  register: returned
  failed_when: returned is failed or returned.hold_error is defined
"""

RETURN = r"""
handback:
  description:
    - C(package) and C(version) as installed, the package that it C(replaces), whether it is C(held), and the C(pins) that oppose it.
    - C(files) has the C(path), the C(change) (created, edited, removed or kept), and the settings that were C(set) and C(unset).
  type: dict
  returned: if O(state=returned)
hold_error:
  description: Why the package could not be held.
  type: str
  returned: if the hold failed
"""

from ..module_utils._errors import run_module
from ..module_utils._operations.node_handback import SPEC, execute

if __name__ == "__main__":
    run_module(execute, **SPEC)
