# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run tests/integration: the collection's code against a real influxd on loopback.

An argument selects the tests by their marks, as "pytest -m" does.
TESTS="tests/integration/test_x.py -k name" narrows the tests; DBFLEET_INFLUXD=/path/to/influxd replaces the lab's build.
"""

import os
import sys

import common
import units
import venvs


def integration() -> bool:
    """Run pytest in a copy of the tree, with the collection and the lab importable."""
    collection = common.copy_tree("integration")
    roots = [common.collections_path(collection), collection / "tests" / "lab", common.PYTEST_PLUGINS]
    tools = venvs.environment("units") / "bin"
    environment = {
        **common.ansible_settings(tools, roots[0]),
        **units.scratch(),
        "PYTHONPATH": os.pathsep.join(map(str, roots)),
    }
    [marks] = sys.argv[1:] or ["not extra"]
    tests = common.chosen("TESTS", ["tests/integration", "-m", marks])
    options = ["-q", "--durations=10", "-p", "skips"]
    common.run(tools / "python", "-m", "pytest", *options, *tests, cwd=collection, env=environment)
    return True


if __name__ == "__main__":
    common.main(integration)
