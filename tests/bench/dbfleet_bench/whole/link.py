# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Delays a lab node's network. Everything is set up in the node's own namespace, and ends with it."""

import json
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from common import ToolError

from dbfleet_lab.shell import wait_until

PROGRAMS = ("vde_switch", "wirefilter")
REWIRING = """
set -e
ip tuntap add near mode tap
ip tuntap add far mode tap
ip link add delay type bridge
ip address flush eth0
ip link set eth0 address 02:00:00:00:00:01 master delay
ip link set far master delay up
ip link set delay up
ip link set near address "$1" up
ip address add "$2" dev near
"""
"""Gives the node's addresses to a tap. Its packets reach eth0 only through the filter between the two taps."""


@contextmanager
def delayed(init_pid: int, round_trip_ms: int) -> Iterator[None]:
    """Give the node with this first process a round trip time. Not every kernel has netem, so this uses wirefilter."""
    if not all(map(shutil.which, PROGRAMS)):
        raise ToolError("A slow link needs the Debian packages vde-switch and vde-wirefilter")
    enter = ["nsenter", "--target", str(init_pid), "--net"]
    [device] = json.loads(subprocess.check_output([*enter, "ip", "-json", "address", "show", "eth0"]))
    address = "{local}/{prefixlen}".format(**device["addr_info"][0])
    subprocess.run([*enter, "sh", "-c", REWIRING, "sh", device["address"], address], check=True)
    with ExitStack() as stack:
        switch = Path(stack.enter_context(tempfile.TemporaryDirectory()), "switch")
        stack.enter_context(_running([*enter, "vde_switch", "--hub", "--tap", "far", "--sock", str(switch)]))
        wait_until("the switch listens", (switch / "ctl").exists)
        one_way = str(round_trip_ms // 2)
        stack.enter_context(_running([*enter, "wirefilter", "-v", f"{switch}:tap://near", "-d", one_way]))
        yield


@contextmanager
def _running(command: list[str]) -> Iterator[None]:
    # Both programs end when their input does.
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()
