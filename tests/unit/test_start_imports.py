# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node compiles whatever a module imports, in every call. So a module must not load the code of other products and modes."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_service

PLUGINS = "ansible_collections.dbfleet.upgrade.plugins"


def loaded_by(name):
    """Return the files of module_utils that importing one file loads, and their packages."""
    script = f"import sys, {PLUGINS}.{name}; print(*sys.modules)"
    environment = {**os.environ, "PYTHONPATH": str(Path(node_service.__file__).parents[6])}
    names = subprocess.run(
        [sys.executable, "-c", script], env=environment, capture_output=True, text=True, check=True
    ).stdout
    return {name.partition(f"{PLUGINS}.module_utils.")[2] for name in names.split()}


@pytest.mark.parametrize(
    ("module", "needed", "unwanted"),
    [
        (
            "module_utils._operations.node_service",
            "_service.baseline",
            {"_couchdb", "_influxdb", "_haproxy", "_packages"},
        ),
        (
            "module_utils._operations.node_swap",
            "_swap.run",
            {"_couchdb", "_container", "_influxdb.conversion.conversion", "_influxdb.metastore", "_influxdb.formats"},
        ),
        ("modules.influxdb_data_check", "_influxdb.verify.check", {"_service", "_packages", "_influxdb.observe"}),
        ("modules.influxdb_data_verify", "_influxdb.verify.verify", {"_service", "_packages", "_influxdb.server"}),
        ("modules.fleet_calls_influxdb", "_operations.calls", {"_influxdb", "_swap", "_service", "_packages"}),
        ("modules.influxdb_trial", "_influxdb.trial.control", {"_packages", "_influxdb.trial.worker"}),
    ],
)
def test_a_module_loads_only_what_every_call_needs(module, needed, unwanted):
    loaded = loaded_by(module)
    assert needed in loaded
    assert loaded & unwanted == set()


def test_the_controller_compiles_no_large_part_of_the_nodes_code_for_a_constant():
    loaded = loaded_by("plugin_utils._engine.role")
    assert "_restore.records" in loaded
    unwanted = {"_restore.host", "_cleanup.leftovers", "_influxdb.conversion.missed_runs", "_influxdb.verify.job"}
    assert loaded & unwanted == set()


def test_a_trial_has_loaded_its_code_before_it_detaches():
    """Ansible removes a module's archive when the call ends."""
    assert {"_packages.staging", "_influxdb.conversion.conversion"} <= loaded_by(
        "module_utils._influxdb.trial.supervisor"
    )


def test_each_product_has_an_observer_of_its_own():
    observers = {product: node_service.observer_of(product).__name__ for product in node_service.PRODUCTS}
    assert observers == {
        "cloudant": "CloudantObserver",
        "couchdb": "CouchdbObserver",
        "haproxy": "HaproxyObserver",
        "influxdb": "InfluxdbObserver",
        "influxdb2": "Influxdb2Observer",
        "influxdb_data": "DataNodeObserver",
        "influxdb_join": "JoinObserver",
        "influxdb_meta": "MetaNodeObserver",
        "other": "Observer",
    }
