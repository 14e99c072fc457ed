# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fixed cost of upgrading an empty CouchDB cluster, against an earlier release."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import ClassVar

from dbfleet_bench.couchdb import MEMBERS, Cluster
from dbfleet_bench.fleets import Bench, Fleet, fleet
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.fixed_cost import CPU, ELAPSED, compare

OLD = "3.3.1"


@dataclass(frozen=True)
class EmptyCluster(Cluster):
    name: ClassVar[str] = "whole-couchdb"
    new: ClassVar[str] = "3.5.2"
    releases: ClassVar[Mapping[str, Sequence[str]]] = {OLD: ("--data", "none")}


def _cluster(bench: Bench, label: str) -> AbstractContextManager[Fleet]:
    return fleet(bench, EmptyCluster, MEMBERS, label, OLD)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    old_package = {"file": str(bench.packages / f"couchdb_{OLD}_amd64.deb")}
    targets = {ELAPSED: 0.75, CPU: 0.75}
    yield from compare(bench, "fixed-couchdb", _cluster, targets, small, fleet_rollback_package=old_package)
