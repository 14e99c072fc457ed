# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a CouchDB node's membership, shard maps, update sequences and sync checkpoints, on the node itself.

sole selects the shards without a replica on another node. sample selects the first few, to show that the node exposes
its shards. With database_dir, a backup's data directory, only the sequences in its files are read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._backup.job import bounded
from .._couchdb.api.client import connect_locally
from .._couchdb.backup.sequences import sequences
from .._couchdb.node.copies import ARGUMENTS, record
from .._couchdb.node.stalled_logins import PatientClient
from .._host.job import monotonic

SPEC = {"argument_spec": dict(ARGUMENTS, database_dir={"type": "path"})}  # type: dict[str, t.Any]
READ_SECONDS = 600


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    directory = params.get("database_dir")
    if directory:
        return bounded(lambda: {"changed": False, "sequences": sequences(directory)}, directory, READ_SECONDS)
    client = PatientClient(connect_locally(params), monotonic, time.sleep)
    return {"changed": False, "copies": record(client, params)}
