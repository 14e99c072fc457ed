# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One step of the collection in a process of its own, so that its CPU time and memory can be measured.

The first input line holds the options. Each stage prints one line of JSON and then waits for another input line.
Each step imports only what its module imports.
"""

from __future__ import annotations

import importlib
import json
import sys
from collections.abc import Iterator
from typing import Any

Options = dict[str, Any]


def _plugin(name: str) -> Any:
    return importlib.import_module(f"ansible_collections.dbfleet.upgrade.plugins.{name}")


def _with_defaults(spec: Options, options: Options) -> Options:
    return {name: options.get(name, option.get("default")) for name, option in spec.items()}


def count(options: Options) -> Iterator[Any]:
    module = _plugin("modules.influxdb_fingerprint")
    yield module.answer(_with_defaults(module.SPEC["argument_spec"], options), False)


def check(options: Options) -> Iterator[Any]:
    module = _plugin("modules.influxdb_data_check")
    yield module.Check(_with_defaults(module.job.ARGUMENTS, options)).run()


def snapshot(options: Options) -> Iterator[Any]:
    swap = {"snapshot": {**options, "restore": False}, "state": "swapped"}
    hooks = _plugin("module_utils._influxdb_data.swap_snapshots")
    _changes, snapshots = hooks.from_options(swap, options["backup_dir"], (options["host"], options["port"]))
    yield snapshots.prepare()
    yield snapshots.take()
    yield snapshots.seal()


def verify(options: Options) -> Iterator[Any]:
    module = _plugin("modules.influxdb_data_verify")
    yield module.Verification(_with_defaults(module.job.ARGUMENTS, options)).run()


def trial(options: Options) -> Iterator[Any]:
    control = _plugin("module_utils._influxdb_trial.control")
    params = _with_defaults(control.ARGUMENTS, {**options, "run_id": "bench", "verify_files": False})
    result = control.trial(params, False)
    control.trial({**params, "state": "absent"}, False)
    yield result


if __name__ == "__main__":
    step = {"count": count, "check": check, "snapshot": snapshot, "verify": verify, "trial": trial}[sys.argv[1]]
    for result in step(json.loads(sys.stdin.readline())):
        print(json.dumps(result), flush=True)
        if not sys.stdin.readline():
            break
