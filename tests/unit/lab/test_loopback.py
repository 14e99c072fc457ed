# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The port of a loopback server is its own, and a server that does not start says why."""

from __future__ import annotations

import socket
import sys
from contextlib import closing, suppress
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "lab"))

from dbfleet_lab.loopback import port_pool, processes
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.port_pool import BLOCK, PortPool
from dbfleet_lab.shell import LabError


@pytest.fixture
def pool():
    with closing(PortPool()) as opened:
        yield opened


def test_ports_are_below_those_that_the_kernel_chooses():
    assert max(processes.ports(3)) < 32768


def test_two_pools_share_no_port_although_no_server_runs(pool):
    taken = pool.take(BLOCK) + processes.ports(BLOCK) + pool.take(BLOCK)
    assert len(set(taken)) == 3 * BLOCK


def test_a_port_that_is_in_use_is_passed_over(pool):
    following = pool.take(1)[0] + 1
    with socket.socket() as occupant:
        with suppress(OSError):  # another program occupies it
            occupant.bind(("127.0.0.2", following))
        assert pool.take(1) != [following]


def test_an_empty_pool_says_so(pool, monkeypatch):
    monkeypatch.setattr(port_pool, "END", port_pool.FIRST)
    with pytest.raises(LabError, match="no port from"):
        pool.take(1)


def test_the_first_line_of_a_failed_start_has_the_cause(tmp_path):
    binary = tmp_path / "influxd"
    binary.write_text("#!/bin/sh\necho starting\necho address already in use\n")
    binary.chmod(0o755)
    with pytest.raises(LabError, match="did not start: address already in use\n"):
        Influxd(tmp_path, binary).start()
