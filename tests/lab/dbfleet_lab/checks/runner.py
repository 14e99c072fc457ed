# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the simulators against recorded or documented behaviour."""

from __future__ import annotations

import urllib.request

from dbfleet_lab.checks import check_cloudant, check_couchdb, check_influxdb, check_influxdb_legacy
from dbfleet_lab.checks.helpers import NAME, expect
from dbfleet_lab.containers import package_server
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.shell import as_root, run


def check(fleets: Fleets) -> None:
    """Print each passed check. The first failure is an error and leaves its nodes up for inspection."""
    _packages(fleets)
    for product in (check_influxdb, check_influxdb_legacy, check_couchdb, check_cloudant):
        product.check(fleets)
    fleets.down(NAME)


def _packages(fleets: Fleets) -> None:
    """Check that the package server recovers after it and podman's monitor were killed."""
    package_server.serve(fleets.cache, fleets.podman)
    states = "{{.State.ConmonPid}} {{.State.Pid}}"
    processes = fleets.podman.run("inspect", "--format", states, package_server.NAME).stdout.split()
    run(as_root(["kill", "-9", *processes]))
    with urllib.request.urlopen(f"{package_server.serve(fleets.cache, fleets.podman)}/", timeout=10) as offer:
        expect("a killed package server is replaced", b".deb" in offer.read())
