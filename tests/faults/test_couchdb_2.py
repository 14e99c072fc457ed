# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Upgrades from CouchDB 2, whose Erlang is too old for the newest versions."""

from __future__ import annotations

from couchdb_actions import logs_in, passed, sign_up, start, upgrade
from couchdb_fleet import Start
from vendor_versions import LAST, needs

SOURCE = "2.3.1"
ACCEPTED = ["clients-unchecked"]  # the lab logs no requests
pytestmark = needs(SOURCE, LAST)


def test_a_single_node_goes_straight_to_the_newest_version(fleet: Start) -> None:
    one = start(fleet, SOURCE)
    sign_up(one, "ann")
    passed(one, upgrade(one, LAST, fleet_accept=ACCEPTED), LAST)
    assert logs_in(one, "ann")


def test_a_cluster_that_would_split_is_refused(fleet: Start) -> None:
    cluster = start(fleet, SOURCE, nodes=2)
    run = upgrade(cluster, LAST, fleet_accept=ACCEPTED)
    assert run.message("membership-differs", "db1")
    assert cluster.couch("db1").version() == SOURCE
