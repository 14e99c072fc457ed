# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identifies the machine that writes a backup, and compares it with the one that restores it.

Clones of a virtual machine share its id, and often its name. So a machine that has lost all of its addresses is not
known to be the original.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import hashlib
import re
import socket

from .. import _annotations as t  # noqa: F401
from .._host.procfs import read_text
from .records import Machine, MachineComparison, Manifest  # noqa: F401

LOCAL_ROUTE = re.compile(r"-- ([\d.]+)\n(?:\s+/.*\n)*?\s+/32 host LOCAL")
"""An address of the machine in /proc/net/fib_trie."""
GLOBAL_SCOPE = "00"


def describe():
    # type: () -> Machine
    """Return the manifest's field machine."""
    return {"id": _identity(), "addresses": own_addresses()}


def _identity():
    # type: () -> str
    """Return a digest of the machine id, which machine-id(5) asks not to expose; or "" without one."""
    machine_id = read_text("/etc/machine-id").strip()
    if not machine_id:
        return ""
    return hashlib.sha256(("dbfleet " + machine_id).encode("utf-8")).hexdigest()


def own_addresses(proc="/proc"):
    # type: (str) -> list[str]
    """Return the addresses at which other machines may reach this one."""
    routes = read_text(proc + "/net/fib_trie")
    addresses = {address for address in LOCAL_ROUTE.findall(routes) if not address.startswith("127.")}
    for line in read_text(proc + "/net/if_inet6").splitlines():
        digits, _index, _prefix, scope = line.split()[:4]
        if scope == GLOBAL_SCOPE:
            addresses.add(socket.inet_ntop(socket.AF_INET6, binascii.unhexlify(digits)))
    return sorted(addresses)


def has_hostname(manifest):
    # type: (Manifest) -> bool
    """Return whether this machine has a backup's host name. One of the two may lack the domain."""
    shorter, longer = sorted([manifest["hostname"].lower(), socket.gethostname().lower()], key=len)
    return shorter in (longer, longer.partition(".")[0])


def compare(manifest, host):
    # type: (Manifest, str) -> MachineComparison
    """Return the result machine of node_restore. host: this machine's inventory name."""
    present = describe()
    recorded = manifest.get("machine", {})
    lost_addresses = [address for address in recorded.get("addresses", ()) if address not in present["addresses"]]
    has_names = manifest["host"] == host and has_hostname(manifest)
    is_original = None  # type: t.Optional[bool]
    if not has_names or (recorded and recorded["id"] != present["id"]):
        is_original = False
    elif recorded and (not lost_addresses or lost_addresses != recorded["addresses"]):
        is_original = True
    return {
        "has_names": has_names,
        "is_original": is_original,
        "host": host,
        "hostname": socket.gethostname(),
        "addresses": present["addresses"],
        "lost_addresses": lost_addresses,
    }
