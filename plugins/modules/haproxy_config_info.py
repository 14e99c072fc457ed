#!/usr/bin/python

# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: haproxy_config_info
short_description: (internal) Validate HAProxy's configuration as its service would load it
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Runs C(haproxy -c) with the environment, configuration files, options and working directory of the systemd unit.
  - If a script starts HAProxy, these are taken from the running process, or else from C(/etc/default) and C(/etc/sysconfig).
  - The environment is not returned, because it may hold secrets.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes.read_only
options:
  service:
    description: Name of the service.
    type: str
    default: haproxy
  program:
    description: The HAProxy binary to validate with, which may be that of another version.
    type: path
    default: /usr/sbin/haproxy
  config:
    description: The configuration file, used if the service names none.
    type: path
    default: /etc/haproxy/haproxy.cfg
  pid:
    description: ID of the running HAProxy process, used if a script starts it, and for RV(edited).
    type: int
"""

EXAMPLES = r"""
- name: Check that HAProxy would start
  dbfleet.upgrade.haproxy_config_info:
  become: true
  register: haproxy_config
  failed_when: not haproxy_config.valid
"""

RETURN = r"""
valid:
  description: Whether HAProxy accepts the configuration.
  returned: success
  type: bool
error:
  description: HAProxy's first alert; empty if the configuration is valid.
  returned: success
  type: str
edited:
  description:
    - Empty unless a configuration file is newer than the running HAProxy.
    - C(ports) describes those that a restart would open or close.
    - C(servers) has C(BACKEND/SERVER) of each one in the files, if they name all.
  returned: success
  type: dict
"""

from ..module_utils._errors import run_module
from ..module_utils._haproxy.observer import unloaded_edits
from ..module_utils._haproxy.validation import service_start, validate
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "service": {"type": "str", "default": "haproxy"},
    "program": {"type": "path", "default": "/usr/sbin/haproxy"},
    "config": {"type": "path", "default": "/etc/haproxy/haproxy.cfg"},
    "pid": {"type": "int"},
}


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Return whether HAProxy accepts the configuration, and its error if it does not."""
    start = service_start(params["service"], params["program"], params["pid"])
    error = validate(params["program"], start, params["config"])
    edited = {}
    if params["pid"]:
        edited = unloaded_edits(params["program"], params["pid"])
    return {"changed": False, "valid": not error, "error": error, "edited": edited}


if __name__ == "__main__":
    run_module(execute, ARGUMENTS)
