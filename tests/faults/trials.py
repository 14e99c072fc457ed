# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts a node for a trial or a rehearsal, and reads what the trial has shown and left behind."""

from __future__ import annotations

import json

from influxdb_fleet import NODE
from series_indexes import package


def node(fleet, directory, *options):
    target = {"fleet_target_version": "1.12.4", "fleet_package": {"file": str(package("1.12.4", directory))}}
    return fleet("--version", "1.8.10", "--nodes", "1", *options, **target)


def staging(run):
    """Return the detail of the phase stage, which says what the trial has shown."""
    [detail] = [phase["detail"] for phase in run.nodes[NODE]["timeline"] if phase["phase"] == "stage"]
    print(detail)
    return detail


def leftovers(one):
    return one.sh(NODE, "pgrep ^trial-; find /var/lib -name trial -o -name '*.dbfleet-snapshots'")


def result(run):
    return json.loads((run.reports / "rehearsal.json").read_text(encoding="utf-8"))["nodes"][0]
