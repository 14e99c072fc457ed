# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start the benchmark that the first argument names, with the collection and the lab importable. See README.md."""

from __future__ import annotations

import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tools"))

import common
import venvs


def bench() -> bool:
    """Run the benchmark in a copy of the tree."""
    collection = common.copy_tree("bench-verification")
    roots = [common.collections_path(collection), collection / "tests" / "lab", collection / "tests" / "bench"]
    roots.append(common.REPOSITORY / "tests" / "tools")  # they build the collection from the checkout
    python = venvs.environment("units") / "bin" / "python"
    arguments = ["--directory", str(common.CACHE / "verification-data"), *sys.argv[2:]]
    environment = {"PYTHONPATH": os.pathsep.join(map(str, roots))}
    common.run(python, "-m", f"dbfleet_bench.{sys.argv[1]}", *arguments, cwd=Path.cwd(), env=environment)
    return True


if __name__ == "__main__":
    common.main(bench)
