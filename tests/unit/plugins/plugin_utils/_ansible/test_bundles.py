# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import ast
import functools
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import bundles

PLUGINS = Path(bundles.__file__).parents[2]


@functools.cache
def imported_by(file):
    found = set()
    for statement in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(statement, ast.ImportFrom) and statement.level:
            origin = file.parents[statement.level - 1].joinpath(*(statement.module or "").split("."))
            candidates = [origin.with_suffix(".py"), *(origin / f"{alias.name}.py" for alias in statement.names)]
            found.update(candidate for candidate in candidates if candidate.is_file())
    return found


def payload(module):
    """Return the files of module_utils that Ansible packs for a module."""
    packed = set()
    pending = {PLUGINS / "modules" / f"{module}.py"}
    while pending:
        pending = set().union(*map(imported_by, pending)) - packed
        packed |= pending
    return {str(file.relative_to(PLUGINS / "module_utils").with_suffix("")) for file in packed}


@pytest.mark.parametrize("bundle", bundles.OPERATIONS)
def test_a_bundle_packs_the_operations_that_are_sent_to_it(bundle):
    packed = {Path(name).name for name in payload(bundle) if Path(name).parent.name == "_operations"}
    assert packed == bundles.OPERATIONS[bundle] | {"calls"}


@pytest.mark.parametrize(
    ("module", "products"),
    [
        ("fleet_calls_couchdb", {"couchdb"}),
        ("fleet_calls_influxdb", {"influxdb"}),
    ],
)
def test_a_module_packs_the_products_that_it_serves(module, products):
    packed = {Path(name).name for name in payload(module) if name.startswith("_operations/products/")}
    assert packed == products | {"selection"}


@pytest.mark.parametrize(
    ("bundle", "allowed"),
    [
        ("fleet_calls", {"_influxdb/trial/files", "_influxdb/trial/following"}),
        ("fleet_calls_couchdb", {"_influxdb/conversion/options", "_influxdb/snapshot/options"}),
    ],
)
def test_other_bundles_have_no_more_of_influxdb_than_options_and_polls(bundle, allowed):
    assert {name for name in payload(bundle) if name.startswith("_influxdb")} == allowed


@pytest.mark.parametrize("bundle", ["fleet_calls", "fleet_calls_influxdb"])
def test_other_bundles_have_nothing_of_couchdb(bundle):
    assert [name for name in payload(bundle) if name.startswith(("_couchdb", "_haproxy"))] == []


@pytest.mark.parametrize(
    ("modules", "role", "bundle"),
    [
        (["node_journal", "node_copies"], "influxdb", "fleet_calls"),
        (["node_journal", "node_hold"], "influxdb", "fleet_calls_host"),
        (["node_journal", "node_swap"], "influxdb2", "fleet_calls_influxdb"),
        (["node_swap"], "cloudant_lb", "fleet_calls_couchdb"),
        (["node_package"], "", "fleet_calls_other"),
        (["influxdb_node_info"], "", "fleet_calls_influxdb"),
        (["node_swap", "node_hold"], "influxdb", ""),
        (["influxdb_info"], "influxdb", ""),
    ],
)
def test_the_smallest_bundle_that_has_all_operations_is_chosen(modules, role, bundle):
    chosen = bundles.choose([bundles.PREFIX + name for name in modules], role)
    assert chosen.removeprefix(bundles.PREFIX) == bundle


def test_every_operation_is_in_a_bundle_and_only_the_public_ones_are_modules():
    operations = {file.stem for file in (PLUGINS / "module_utils" / "_operations").glob("[a-z]*.py")} - {"calls"}
    modules = {file.stem for file in (PLUGINS / "modules").glob("[a-z]*.py")}
    assert operations == bundles.INTERNAL | bundles.PUBLIC
    assert operations & modules == bundles.PUBLIC
