# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs haproxy -c with the environment, configuration files, options and working directory of the service.

If a script starts HAProxy, these come from the running process, or else from /etc/default and /etc/sysconfig. The
environment is not returned, because it may hold secrets.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._haproxy.observer import unloaded_edits
from .._haproxy.validation import service_start, validate

ARGUMENTS = {
    "service": {"type": "str", "default": "haproxy"},
    "program": {"type": "path", "default": "/usr/sbin/haproxy"},  # may be that of another version
    "config": {"type": "path", "default": "/etc/haproxy/haproxy.cfg"},  # used if the service names none
    "pid": {"type": "int"},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return whether HAProxy accepts the configuration, and its error if it does not."""
    start = service_start(params["service"], params["program"], params["pid"])
    error = validate(params["program"], start, params["config"])
    edited = {}
    if params["pid"]:
        edited = unloaded_edits(params["program"], params["pid"])
    return {"changed": False, "valid": not error, "error": error, "edited": edited}
