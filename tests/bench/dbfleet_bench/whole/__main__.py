# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure whole playbook runs on real servers. See tests/bench/whole.md."""

import argparse
import dataclasses
import importlib
import json
import pkgutil
from pathlib import Path
from types import ModuleType

import common
import defaults
import user

from dbfleet_bench import machine
from dbfleet_bench.fleets import Bench, lab
from dbfleet_bench.whole import rows

INDEXES = ["inmem", "tsi1"]


def _run(row: ModuleType, name: str, bench: Bench, small: bool) -> None:
    """Print the figures of a row, and save them."""
    facts = machine.facts(bench.installation) | {"load before": machine.load()}
    figures = []
    print(f"\n| {name} | Measured | Target |\n|---|---|---|", flush=True)
    for figure in row.measure(bench, small):
        print(figure, flush=True)
        figures.append(dataclasses.asdict(figure))
    result = {"machine": facts, "small": small, "figures": figures}
    (bench.folder / f"{name}.json").write_text(json.dumps(result, indent=2) + "\n", "utf-8")


def main() -> bool:
    known = [module.name for module in pkgutil.iter_modules(rows.__path__)]
    parser = argparse.ArgumentParser(prog="tests/bench/whole", description=__doc__)
    parser.add_argument("rows", nargs="*", default=known, metavar="ROW", help=f"{', '.join(known)} (default: all)")
    parser.add_argument("--small", action="store_true", help="try the benchmark with little data")
    parser.add_argument("--indexes", nargs="+", choices=INDEXES, default=INDEXES, help="for the rows with much data")
    parser.add_argument("--core", default=defaults.CORE, help="ansible-core of the controller (default: %(default)s)")
    parser.add_argument("--directory", type=Path, help="the results go to its subdirectory whole")
    options = parser.parse_args()
    if unknown := sorted(set(options.rows) - set(known)):
        parser.error(f"unknown rows: {', '.join(unknown)}; choose from {', '.join(known)}")
    bench = Bench(user.install(options.core, "whole"), Path(lab("packages")), options.directory.absolute() / "whole")
    bench.folder.mkdir(parents=True, exist_ok=True)
    for name in options.rows:
        row = importlib.import_module(f"{rows.__name__}.{name}")
        if getattr(row, "DEPENDS_ON_INDEX", False):
            for index in options.indexes:
                _run(row, f"{name}-{index}", dataclasses.replace(bench, index=index), options.small)
        else:
            _run(row, name, bench, options.small)
    print(f"\nThe results, and each run's output and report, are in {bench.folder}")
    return True


if __name__ == "__main__":
    common.main(main)
