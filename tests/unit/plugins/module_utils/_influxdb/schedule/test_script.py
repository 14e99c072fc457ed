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
    "name,sends,reads,has_dry_run",
    [
        ("downsampling", False, ["raw"], True),
        ("renamed writer", False, ["raw"], True),
        ("writer as an argument", False, ["raw"], True),
        ("webhook in a string", True, ["raw"], True),
        ("unknown package", True, [], False),
        ("other server", False, ["raw"], False),
        ("check", False, ["raw"], True),
        ("rule", True, ["_monitoring"], True),
    ],
)
def test_a_dry_run_keeps_the_reads_and_mentions_no_effect(name, sends, reads, has_dry_run):
    script = Script(TREES[name]["ast"])
    assert (script.sends, sorted(script.reads)) == (sends, reads)
    mentioned = words(script.dry_run())
    assert ("from" in mentioned, "yield" in mentioned) == (has_dry_run, has_dry_run)
    assert mentioned.isdisjoint(["to", "save", "http", "post", "slack", "check", "notify", "thing", "host"])
