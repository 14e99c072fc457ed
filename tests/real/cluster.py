# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the tests that need a real InfluxDB Cluster: cluster.py DIRECTORY.

DIRECTORY/VERSION must hold the binaries of each version in cluster_versions.txt.
"""

from __future__ import annotations

import shutil
import sys
from functools import partial
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tools"))

import common  # noqa: E402  (the path above is needed first)
import download  # noqa: E402

INTEGRATION_TESTS = [
    "test_answers.py::test_a_data_node_without_its_cluster_gives_other_answers",
    "test_cluster_changes.py",
    "test_cluster_addresses.py",
    "test_cluster_membership.py",
    "test_member_examples.py",
    "test_join.py::test_a_rollback_ends_the_transfer_of_a_killed_run",
    "test_migration.py",
    "test_migration_files.py",
    "test_migration_properties.py",
    "test_migration_runs.py",
    "test_stray_values.py",
]
FAULT_TESTS = [
    "test_archives.py::test_rolling_upgrade_and_rollback",
    "test_archives.py::test_a_partial_inventory_is_refused_with_the_entries_to_write",
    "test_archives.py::test_partial_runs_keep_the_order_and_end_verified",
]


def copy_binaries(source, versions):
    """Return a directory that has each version under both names that tests use: 1.8.11-c1.2.0 and cluster-1.2.0."""
    copies = common.empty_directory("cluster-binaries")
    for version in versions:
        binaries = source / version
        # Without this check, a test would be skipped and the run would pass.
        if not (binaries / "influxd").is_file():
            raise common.ToolError(f"{binaries} has no influxd; run make download-cluster, or correct BINARIES")
        cluster_version = version.partition("-c")[2]
        for name in (version, f"cluster-{cluster_version}"):
            # A symbolic link would not do: the fault tests pack the directory, and would pack only the link.
            shutil.copytree(binaries, copies / name)
    return copies


def run_cluster_tests():
    if len(sys.argv) != 2:
        raise common.ToolError("usage: cluster.py DIRECTORY")
    versions = list(download.listed(HERE / "cluster_versions.txt").values())
    binaries = copy_binaries(Path(sys.argv[1]), versions)
    environment = {
        "DBFLEET_BINARIES": str(binaries),
        "DBFLEET_INFLUXDB_CLUSTER": str(binaries / versions[-1]),
        "TESTS": " ".join(f"tests/integration/{test}" for test in INTEGRATION_TESTS),
    }
    run = partial(common.run, env=environment)
    return common.attempt_all(
        {
            "modules on loopback": partial(run, sys.executable, "-B", HERE.parent / "tools" / "integration.py"),
            "rolling upgrade and rollback in containers": partial(run, HERE.parent / "faults" / "run", *FAULT_TESTS),
        }
    )


if __name__ == "__main__":
    common.main(run_cluster_tests)
