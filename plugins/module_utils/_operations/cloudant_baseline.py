# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a CouchDB node's unreplicated shards and view results before a change, and compares them afterwards.

recorded  starts a new baseline if the node is in service, and completes it if the node is in maintenance mode
compared  compares the node with the baseline

Views are built from sample documents in temporary node-local databases, dbfleet_view_check_*. The samples are stored
in state_dir, readable only by their owner.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._couchdb.api.client import connect_locally
from .._couchdb.node.baseline import Baseline
from .._couchdb.node.copies import ON_NODE_ARGUMENTS
from .._couchdb.node.stalled_logins import PatientClient
from .._host.job import monotonic

ARGUMENTS = dict(
    ON_NODE_ARGUMENTS,
    state={"type": "str", "choices": ["recorded", "compared"], "required": True},
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    home={"type": "path"},  # with it, completing a baseline queries only the shards whose files have changed
    views={"type": "bool", "default": True},
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]
SUPPORTS_CHECK_MODE = False


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    client = connect_locally(params)
    baseline = Baseline(client, params, shard_client=PatientClient(client, monotonic, time.sleep))
    if params["state"] == "recorded":
        return baseline.record()
    return baseline.compare()
