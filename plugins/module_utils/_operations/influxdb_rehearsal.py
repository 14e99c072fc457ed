# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_rehearsal, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.server.rehearsal import SERVER_ARGUMENTS, rehearse, service_environment

ARGUMENTS = dict(SERVER_ARGUMENTS, staged_config={"type": "path"}, timeout={"type": "int", "default": 60})
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return rehearse(params, service_environment(params))
