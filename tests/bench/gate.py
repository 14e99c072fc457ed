# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run cloudant_sync for the benchmark, in the controller's Python with the installed collection.

Each input line holds the module's options as JSON. Each output line holds one result.
"""

from __future__ import annotations

import json
import sys
import time
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sync import ARGUMENTS, compare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

INTERVAL = 0.1
"""Seconds between polls. Shorter than the default, so that polling does not inflate the result."""


def ask(nodes: list[dict[str, Any]], **options: Any) -> dict[str, Any]:
    """Return the module's result with unrounded wall and CPU time."""
    params = {name: option.get("default") for name, option in ARGUMENTS.items()}
    params.update(options, nodes=[{"port": None, "name": None, **node} for node in nodes], interval=INTERVAL)
    begun, used = time.monotonic(), time.process_time()
    found = compare(params, connect, False, time.monotonic, time.sleep)
    return {**found, "seconds": time.monotonic() - begun, "cpu_seconds": time.process_time() - used}


def answer(question: dict[str, Any]) -> dict[str, Any]:
    """Return the result or the error."""
    try:
        return ask(**question)
    except FleetError as error:
        return {"in_sync": False, "error": str(error)}


if __name__ == "__main__":
    for line in sys.stdin:
        print(json.dumps(answer(json.loads(line))), flush=True)
