# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects upgrades from the available packages, runs them and prints a table."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from textwrap import shorten

import common
import user
from common import ToolError

from dbfleet_lab.cache import Cache
from dbfleet_lab.containers.podman import Podman
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.shell import LabError
from dbfleet_real.chain import run_chain
from dbfleet_real.fleet import PASSED, Fleet
from dbfleet_real.matrix import Upgrade, chosen, neighbours, possible
from dbfleet_real.rehearsal import Rehearsal
from dbfleet_real.servers import SERVERS

SELECTORS = {"PATHS", "FROM", "TO"}
"""If any of these variables is set, only the selected upgrades run."""
TRANSLATED = ("1.8.10", "2.7.12", "2.9.1")
COLUMNS = ("path", "from", "to", "on", "upgrade", "again", "rollback", "downtime")


def rehearse_all(there: user.Installation) -> bool:
    """Run the selected upgrades and return whether all passed."""
    if versions := common.chosen("CHAIN", []):
        return common.attempt(f"{' -> '.join(versions)} and back", lambda: run_chain(there, versions))
    folder, podman = common.empty_directory("real"), Podman(Cache.of_user())
    tried: list[Fleet] = []
    for (product, target), upgrades in by_target(selected_upgrades()).items():
        print(f"\n{product} {target}", flush=True)
        place = folder / f"{product}-{target}"
        place.mkdir()
        fleets = [Fleet(podman, upgrade, place) for upgrade in upgrades]
        Rehearsal(there, SERVERS[product], fleets, place).run()
        tried += fleets
    faults = bool(SELECTORS & os.environ.keys()) or common.attempt("one fault of each kind", sample)
    same_behavior = "PATHS" in os.environ or common.attempt("the same requests to both versions", differential)
    same_values = bool(SELECTORS & os.environ.keys()) or common.attempt("generated continuous queries", translations)
    print(f"\n{table(tried)}\n\nPlaybook output, reports and node logs: {folder}", flush=True)
    return faults and same_behavior and same_values and all(fleet.passed for fleet in tried)


def by_target(upgrades: Sequence[Upgrade]) -> dict[tuple[str, str], list[Upgrade]]:
    """Group the upgrades by product and target version."""
    found: dict[tuple[str, str], list[Upgrade]] = {}
    for upgrade in upgrades:
        found.setdefault((upgrade.target.product, upgrade.target.version), []).append(upgrade)
    return found


def sample() -> None:
    """Run the fault sample and the histories for the vendors' packages."""
    common.run(common.REPOSITORY / "tests" / "faults" / "run", "-m", "sample or vendor")


def differential() -> None:
    """Run the differential test on the listed pairs among the selected versions."""
    common.run(sys.executable, "-B", common.REPOSITORY / "tests" / "real" / "differential.py", "--if-listed")


def translations() -> None:
    """Compare seeded continuous queries with their tasks on loopback, if there are the packages for that."""
    files = {package.version: package.file for package in vendor_packages.packages() if "influxdb" in package.product}
    if missing := [version for version in TRANSLATED if version not in files]:
        print(f"Skipped: needs the packages of InfluxDB {', '.join(missing)}", flush=True)
        return
    binaries = common.empty_directory("real-binaries")
    for version in TRANSLATED:
        common.run("dpkg-deb", "--extract", files[version], binaries / version)
        (binaries / version / "influxd").symlink_to("usr/bin/influxd")
    variables = {
        "DBFLEET_BINARIES": str(binaries),
        "SEEDS": os.environ.get("SEEDS", "1-5"),
        "TESTS": "tests/integration/test_translated_tasks.py",
    }
    common.run(sys.executable, "-B", common.REPOSITORY / "tests" / "tools" / "integration.py", env=variables)


def selected_upgrades() -> list[Upgrade]:
    """Return the selected upgrades: each version to the next, unless versions are given or ALL is set."""
    try:
        packages = vendor_packages.packages()
    except LabError as error:
        raise ToolError(str(error)) from error
    if not packages:
        raise ToolError(f"no packages: set their directory, for example {vendor_packages.VARIABLE}=/srv/packages")
    there = list(possible(packages))
    releases = [package.version for package in packages]
    starts, targets = common.chosen("FROM", releases), common.chosen("TO", releases)
    found = chosen(there, common.chosen("PATHS", [one.path for one in there]), starts, targets)
    if not found:
        raise ToolError(f"no upgrade path from {', '.join(starts)} to {', '.join(targets)}")
    return found if {"ALL", "FROM", "TO"} & os.environ.keys() else neighbours(found)


def table(fleets: Sequence[Fleet]) -> str:
    """Return one line per upgrade, followed by the reasons for failures."""
    rows = [COLUMNS, *(row(fleet) for fleet in fleets)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows]
    failures = [
        f"{fleet.upgrade}, {step}: {shorten(why, 600, placeholder=' ...')}"
        for fleet in fleets
        for step, why in fleet.steps.items()
        if why != PASSED
    ]
    return "\n".join([*lines, "", *failures, f"{sum(fleet.passed for fleet in fleets)} of {len(fleets)} passed"])


def row(fleet: Fleet) -> tuple[str, ...]:
    upgrade, steps = fleet.upgrade, fleet.steps
    words = [{PASSED: PASSED, "": "-"}.get(steps.get(step, ""), "FAILED") for step in COLUMNS[4:7]]
    downtime = " ".join(f"{seconds:.1f} s" for seconds in fleet.outages[:1]) or "-"
    return (upgrade.path, upgrade.start.version, upgrade.target.version, str(upgrade.setting), *words, downtime)
