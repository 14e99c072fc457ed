# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapts a restore to a machine that has not written the backup, and refuses one that has another server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup import machine
from .._backup.records import Manifest  # noqa: F401
from .._errors import FleetError
from .._host.undo_points import UNDO, Points
from .._http import addresses, relay
from .._http.ready import Probe
from .._product_names import LABELS, product_of
from .._swap.request import Node  # noqa: F401

GIVEN_PACKAGE = "given_package"  # type: t.Final
MACHINE = "on_machine"  # type: t.Final


def adapted(manifest, options):
    # type: (Manifest, dict[str, t.Any]) -> Manifest
    """Return the manifest as this machine needs it. Its checksum still identifies the backup."""
    server = dict(manifest["server"])
    manifest = manifest.copy()
    manifest["server"] = server
    manifest[MACHINE] = machine.compare(manifest, options["host"])
    if options.get("members"):
        server["members"] = options["members"]
    package = options.get("package")
    if package:
        manifest[GIVEN_PACKAGE] = package["path"]
        manifest["package"] = [os.path.basename(package["path"])]
        server["package"] = dict(server["package"], version=package["version"])
    return manifest


def require_vacant(manifest, host):
    # type: (Manifest, t.Any) -> None
    """Refuse another host's backup while a server runs here, unless a restore of that host's backups has put it here."""
    if UNDO in manifest or manifest[MACHINE]["has_names"]:
        return
    current = host.current()
    source = "{host} (host name {hostname})".format(**manifest)
    if current["running"] and not _runs_copy(manifest, host.state_dir):
        label = LABELS[product_of(manifest["product"])]
        problem = "This machine already runs another {0} server, and the backup is one of {1}".format(label, source)
        remedy = (
            "check the selected host, fleet_backup_host and fleet_backup_name."
            " To replace that server, stop it and run again; its data then moves aside"
        )
        raise FleetError(problem, remedy=remedy, reason="other-server")
    probe = host.node.old_probe
    if not current["running"] and probe.passes(probe.request()):
        problem = "Another server already responds on port {0}, which the server of {1} needs"
        remedy = "stop that server, or restore on another machine"
        raise FleetError(problem.format(probe.port, source), remedy=remedy, reason="other-server")


def _runs_copy(manifest, state_dir):
    # type: (Manifest, str) -> bool
    points = Points(state_dir, product_of(manifest["product"])).points
    restored = [point["manifest"] for point in points if not point["is_undone"]]
    return bool(restored) and all(restored[-1][key] == manifest[key] for key in ("host", "hostname"))


def is_elsewhere(host):
    # type: (str) -> bool
    """Return whether no server on this machine can listen on a name or an address."""
    return not any(addresses.is_local(address) for address in addresses.resolve(host))


def is_other_machine(manifest):
    # type: (Manifest) -> bool
    """Return whether it is known that another machine has written the backup of an adapted manifest."""
    compared = manifest.get(MACHINE, {})
    return compared.get("is_original") is False or not compared.get("has_names", True)


def has_lost_address(manifest, host):
    # type: (Manifest, str) -> bool
    """Return whether the backup's server can no longer listen on a name or an address."""
    if manifest["server"].get("container"):  # its own network has addresses that the host lacks
        return host in manifest.get(MACHINE, {}).get("lost_addresses", ())
    return is_elsewhere(host)


def responded_elsewhere(manifest):
    # type: (Manifest) -> bool
    """Return whether the address at which the backup's server responded is not on this machine."""
    ready = manifest["server"]["ready"]
    return "url" in ready and has_lost_address(manifest, Probe(**ready).host)


class _OwnProbe(Probe):
    """Probes the port wherever this machine serves it."""

    def _connect(self, limit):
        # type: (float) -> t.Any
        self.host = relay.own_address(relay.LOOPBACK, self.port)
        self._addresses = []
        return super(_OwnProbe, self)._connect(limit)


def with_own_probes(node, manifest):
    # type: (Node, Manifest) -> Node
    """Return the access to the node, with probes that cannot take the original for the restored server."""
    if not responded_elsewhere(manifest):
        return node
    ready = manifest["server"]["ready"]
    any_version = dict(ready, version="")  # type: dict[str, t.Any]
    return node._replace(probe=_OwnProbe(**ready), old_probe=_OwnProbe(**any_version))
