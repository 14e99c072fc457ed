# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module cloudant_baseline, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .._couchdb.api.client import connect_locally
from .._couchdb.node.baseline import Baseline
from .._couchdb.node.copies import ON_NODE_ARGUMENTS
from .._couchdb.node.stalled_logins import PatientClient
from .._host.job import monotonic
from .._typing import Any, Dict  # noqa: F401

ARGUMENTS = dict(
    ON_NODE_ARGUMENTS,
    state={"type": "str", "choices": ["recorded", "compared"], "required": True},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    home={"type": "path"},
    views={"type": "bool", "default": True},
)
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]
SUPPORTS_CHECK_MODE = False


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    client = connect_locally(params)
    baseline = Baseline(client, params, shard_client=PatientClient(client, monotonic, time.sleep))
    if params["state"] == "recorded":
        return baseline.record()
    return baseline.compare()
