# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.script import Script
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

# Each script, with the response of 2.9.1 to POST /api/v2/query/ast without its locations.
with io.open(os.path.join(FIXTURES, "influxdb2", "flux-trees.json"), encoding="utf-8") as source:
    TREES = json.load(source)


def words(node):
    """Return the identifiers and strings of a tree."""
    if isinstance(node, list):
        return set().union(*map(words, node))
    if isinstance(node, dict):
        return words(list(node.values()))
    return {node}


@pytest.mark.parametrize(
    "name,sends,reads,writes,has_dry_run",
    [
        ("downsampling", False, ["raw"], ["out"], True),
        ("renamed writer", False, ["raw"], [], True),
        ("writer as an argument", False, ["raw"], [], True),
        ("webhook in a string", True, ["raw"], [], True),
        ("unknown package", True, [], [], False),
        ("other server", False, ["raw"], [], False),
        ("check", False, ["raw"], ["_monitoring"], True),
        ("rule", True, ["_monitoring"], [], True),
    ],
)
def test_a_dry_run_keeps_the_reads_and_mentions_no_effect(name, sends, reads, writes, has_dry_run):
    script = Script(TREES[name]["ast"])
    assert (script.sends, sorted(script.reads), sorted(script.writes)) == (sends, reads, writes)
    mentioned = words(script.dry_run())
    assert ("from" in mentioned, "yield" in mentioned) == (has_dry_run, has_dry_run)
    assert mentioned.isdisjoint(["to", "save", "http", "post", "slack", "check", "notify", "thing", "host"])


def test_a_rule_names_its_log():
    assert [Script(TREES[name]["ast"]).rule_id() for name in ("rule", "check")] == ["r1", ""]


def call(function, key, value):
    """Return the statement function(key: value). A value in lower case is a string, any other a variable."""
    argument = {"type": "StringLiteral", "value": value} if value.islower() else {"type": "Identifier", "name": value}
    record = {"type": "ObjectExpression", "properties": [{"type": "Property", "key": {"name": key}, "value": argument}]}
    expression = {"type": "CallExpression", "callee": {"type": "Identifier", "name": function}, "arguments": [record]}
    return {"type": "ExpressionStatement", "expression": expression}


@pytest.mark.parametrize(
    "source,target,expected",
    [
        (("from", "bucket", "raw"), ("to", "bucket", "out"), False),
        (("from", "bucket", "out"), ("to", "bucket", "out"), True),
        (("fromRange", "bucket", "out"), ("wideTo", "bucket", "out"), True),
        (("from", "bucket", "Computed"), ("to", "bucket", "out"), True),
        (("from", "bucketID", "0a"), ("to", "bucket", "out"), True),
    ],
)
def test_a_task_may_read_its_own_output(source, target, expected):
    tree = {"files": [{"body": [call(*source), call(*target)]}]}
    assert Script(tree).may_read_own_output is expected


@pytest.mark.parametrize(
    "name,sources,seconds",
    [
        ("downsampling", [("raw", set())], 3600),
        ("rule", [("_monitoring", set())], 3600),
        ("unknown package", [], 0),
        ("filters", [("a", {"m", "n"}), ("b", set()), ("c", set()), ("", set())], 90),
    ],
)
def test_what_a_run_may_read(name, sources, seconds):
    script = Script(TREES[name]["ast"])
    assert (script.sources(), script.longest_duration()) == (sources, seconds)
