# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One step of the collection in a process of its own, so that its CPU time and memory can be measured.

The first input line holds the options. Each stage prints its result and the peak memory as JSON, and then waits for another input line.
Each step imports only what its module imports.
"""

from __future__ import annotations

import importlib
import json
import resource
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Options = dict[str, Any]


def _plugin(name: str) -> Any:
    return importlib.import_module(f"ansible_collections.dbfleet.upgrade.plugins.{name}")


def _with_defaults(spec: Options, options: Options) -> Options:
    return {name: options.get(name, option.get("default")) for name, option in spec.items()}


def _resumed(job: Any, params: Options) -> Any:
    """Make the calls that the action makes, each without the memory of the one before."""
    result = job(params).run()
    while "resume" in result:
        result = job(params | {"resume": result["resume"]}).run()
    return result


def check(options: Options) -> Iterator[Any]:
    module = _plugin("modules.influxdb_data_check")
    yield _resumed(module.Check, _with_defaults(module.job.ARGUMENTS, options))


def snapshot(options: Options) -> Iterator[Any]:
    swap = {"snapshot": {**options, "restore": False}, "state": "swapped"}
    hooks = _plugin("module_utils._influxdb.swap.swap_snapshots")
    probe = _plugin("module_utils._http.ready").Probe(f"http://{options['host']}:{options['port']}/ping")
    _changes, snapshots = hooks.from_options(swap, options["backup_dir"], probe)
    yield snapshots.prepare()
    yield snapshots.take()
    yield snapshots.seal()


def verify(options: Options) -> Iterator[Any]:
    module = _plugin("modules.influxdb_data_verify")
    yield _resumed(module.Verification, _with_defaults(module.job.ARGUMENTS, options))


def trial(options: Options) -> Iterator[Any]:
    control = _plugin("module_utils._influxdb.trial.control")
    params = _with_defaults(control.ARGUMENTS, {**options, "run_id": "bench", "verify_files": False, "interval": 0})
    result = control.trial(params, False)
    control.trial({**params, "state": "absent"}, False)
    yield result


def _migration(name: str, job: str, options: Options) -> Any:
    module = _plugin(f"module_utils._influxdb.transfer.{name}")
    call = _plugin("module_utils._influxdb.transfer.call").Call
    return call(
        getattr(module, job), _with_defaults(module.OPTIONS, options), False, lambda action, _log: action()
    ).perform()


def transfer(options: Options) -> Iterator[Any]:
    yield _migration("transfer", "Transfer", options)


def compare(options: Options) -> Iterator[Any]:
    yield _migration("compare", "Comparison", options)


def peak_megabytes() -> float:
    """Return the peak of this process or of any of its workers. Its own ru_maxrss would include the benchmark's."""
    own = int(Path("/proc/self/status").read_text("utf-8").partition("VmHWM:")[2].split()[0])
    return max(own, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss) * 1024 / 1e6


if __name__ == "__main__":
    step = {one.__name__: one for one in (check, snapshot, verify, trial, transfer, compare)}[sys.argv[1]]
    for result in step(json.loads(sys.stdin.readline())):
        print(json.dumps([result, peak_megabytes()]), flush=True)
        if not sys.stdin.readline():
            break
