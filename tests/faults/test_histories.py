# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever an operator or another owner does between upgrades, interruptions and rollbacks, the nodes match a model.

histories/steps.py describes the steps, and ../README.md the variables.
"""

from __future__ import annotations

import os
import random
import time
from collections.abc import Callable, Sequence
from itertools import pairwise

import pytest
from conftest import Fleet
from histories.couchdb import CouchDB
from histories.host import Host
from histories.influxdb import InfluxDB
from histories.influxdb2 import InfluxDB2
from histories.model import Model
from histories.player import Player
from histories.steps import Generator, parse
from vendor_versions import FIRST

from dbfleet_lab.packaging import vendor_packages

Start = Callable[..., Fleet]

SETUPS = {
    "inmem": (InfluxDB, 1, "--index inmem"),
    "tsi1": (InfluxDB, 1, "--index tsi1"),
    "v2": (InfluxDB2, 1, ""),
    "single": (CouchDB, 1, "--balancers 0"),
    "cluster": (CouchDB, 3, "--balancers 1"),
}
"""The product, the number of nodes, and further options of "lab up"."""
FIRST_SEED, _, LAST_SEED = os.environ.get("SEEDS", "1").partition("-")
CHANGES = int(os.environ.get("CHANGES", "4"))
EDITS = {"write", "file", "env", "api", "user", "admin", "password", "cq"}
"""A series of these steps shares one run of status."""

SHORT = {
    "inmem": "env rows 70; upgrade kill stop 1; resume; file auth true; password admin; rollback; repeat; status",
    "single": "api timeout 3600; upgrade outage stay 1; resume; admin ann; file uuids 500; rollback; status",
}
VENDOR = {
    "tsi1": (
        ("1.8.10", "1.12.4"),
        "user ann; cq counts; file rows 70; env buckets 6000; upgrade;"
        " write; file auth true; admin bob; password ann; password admin; file rows 90; env body 150000; api hours 500;"
        " cq more; rollback; write; password bob; file rows 110",
    ),
    "cluster": (
        ("3.3.1", "3.4.3", "3.5.2"),
        "user ann; file request 60000000; upgrade;"
        " write; api document 7000000; api timeout 3600; admin bob; password ann; env processes 524288; upgrade;"
        " write; user eve; password bob; password admin; file auth true; api timeout 1800; rollback;"
        " password eve; file uuids 500; repeat; rollback; write; repeat",
    ),
}


def versions(setup: str) -> Sequence[str]:
    """Return the longest chain of versions. The format of tsi1 is stable from 1.5 on."""
    chain = [one for one in SETUPS[setup][0].chain() if setup != "tsi1" or int(one.split(".")[1]) >= 5]
    if len(chain) < 2:
        pytest.skip("needs two of the vendor's packages from 1.5 on in DBFLEET_LAB_PACKAGES")
    return chain


def play(fleet: Start, setup: str, history: str, chain: Sequence[str] = (), always_status: bool = True) -> None:
    """Start nodes with some data and play the history. A failure names the step and how to replay it."""
    kind, nodes, options = SETUPS[setup]
    chain = chain or versions(setup)
    options = f"--product {kind.name} --version {chain[0]} --nodes {nodes} --data none {options}"
    crashes = "crash" in history or "outage" in history
    one = fleet(*options.split(), *(["--restartable"] if crashes else []), kind=kind.kind)
    hosts = [Host(name, f"dbfleet-{one.name}-{name}", one.address(name)) for name in one.hosts]
    for host in hosts if crashes else ():
        host.pin_address()
    product = kind(one, hosts, Model(dict.fromkeys(one.hosts, chain[0]), [chain[0]]))
    product.prepare()
    player = Player(product, chain)
    print(f"Replay with: HISTORY='{history}' tests/faults/run test_histories.py -k 'given and {setup}'")
    wrong_status = []
    for step, following in pairwise([["write"], *parse(history), ["end"]]):
        print(" ".join(step), end=": ", flush=True)
        began = time.monotonic()
        player.play(*step)
        if always_status and step != ["status"] and not {step[0], following[0]} <= EDITS:
            try:
                player.status()
            except AssertionError as error:  # status changes nothing, so the history can continue
                print(error)
                wrong_status.append(" ".join(step))
        state = "interrupted" if player.interrupted else " ".join(product.model.versions.values()) or "down"
        print(f"{state}, {' or '.join(product.model.states())} ({time.monotonic() - began:.0f} s)")
    assert not wrong_status, f"status differs from the model after {wrong_status}"


@pytest.mark.sample
@pytest.mark.parametrize("setup", SHORT)
def test_a_short_history(fleet: Start, setup: str) -> None:
    play(fleet, setup, SHORT[setup], always_status=False)


@pytest.mark.parametrize("setup", ["inmem", pytest.param("tsi1", marks=pytest.mark.vendor), "v2", "single", "cluster"])
@pytest.mark.parametrize("seed", range(int(FIRST_SEED), int(LAST_SEED or FIRST_SEED) + 1))
def test_a_seeded_history(fleet: Start, setup: str, seed: int) -> None:
    kind, nodes, _options = SETUPS[setup]
    chain = versions(setup)
    settings = {name: one for name, one in kind.settings.items() if one.is_read_by(chain[0])}
    generator = Generator(random.Random(f"{setup} {seed}"), settings, kind is InfluxDB, nodes, len(chain) - 1)
    print(f"Seed {seed}")
    play(fleet, setup, generator.history(CHANGES))


@pytest.mark.skipif("HISTORY" not in os.environ, reason="needs steps in HISTORY")
@pytest.mark.parametrize("setup", SETUPS)
def test_a_given_history(fleet: Start, setup: str) -> None:
    play(fleet, setup, os.environ["HISTORY"])


@pytest.mark.vendor
@pytest.mark.parametrize("setup", VENDOR)
def test_there_and_back_with_vendor_packages(fleet: Start, setup: str) -> None:
    chain, history = VENDOR[setup]
    if not set(chain) - {FIRST} <= set(vendor_packages.versions(SETUPS[setup][0].name)):
        pytest.skip(f"needs the vendor's packages of {', '.join(chain)} in DBFLEET_LAB_PACKAGES")
    play(fleet, setup, history, chain)
