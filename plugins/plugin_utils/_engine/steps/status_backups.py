# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The part of the playbook status that lists full backups. Without fleet_backup_dir, it calls no module."""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import suppress

from ansible.errors import AnsibleError

from ....module_utils._errors import FleetError
from ....module_utils._product_names import ALL, HAPROXY
from ..._ansible.raw import NoResultError
from ..._inputs import products
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._status.backups import Backups, Listing, ServerBackups
from ..._steps.modules import NODE_BACKUP
from ..._steps.scope import Fact, Scope
from ..backup_plan import FRESH_SECONDS
from . import selection

_LISTING = "__fleet_backups_listing"
_WANTED = "__fleet_backups_wanted"


class Listed(Scope):
    """These facts outlast the work on each server."""

    prefix = "__fleet_backups_"

    listing = Fact("")  # as JSON, because Ansible would render every item on each read
    wanted = Fact[list[str]]([])  # the products that the run or the inventory expects on the host


def list_backups(fleet: Fleet) -> None:
    """List the backups of all the host's servers. That needs no server, and no error fails the step."""
    listing = Listing(directory="", source=fleet.host.name, error="", listed=[], hosts=[], now=0)
    try:
        if not fleet.full_backup_dir:
            return
        listing["directory"] = fleet.full_backup_dir
        listing["source"] = fleet.full_backup_host or fleet.host.name
        _read_directory(fleet, listing)
    except (FleetError, AnsibleError, NoResultError) as error:
        listing["error"] = str(error)
    scope = Listed(fleet.host)
    scope.listing = json.dumps(listing)
    with suppress(FleetError):  # the server's own status reports it
        scope.wanted = products.requested(fleet.variables) or products.listed(fleet.variables)


def _read_directory(fleet: Fleet, listing: Listing) -> None:
    if fleet.state_info.get("unreachable"):
        raise FleetError("The node cannot be reached")
    result = fleet.host.dry_run.call(
        NODE_BACKUP,
        state="listed",
        directory=listing["directory"],
        host=fleet.host.name,
        source=listing["source"],
        reconnect_timeout=0,
    )
    listing["listed"] = result["listed"]
    listing["hosts"] = result["hosts"]
    listing["now"] = result["now"]


def for_status(fleet: Fleet, hosts: Sequence[str]) -> list[ServerBackups]:
    """Return an entry for each database of the hosts that have a fleet_backup_dir."""
    hostvars = fleet.host.hostvars
    listings = {name: json.loads(hostvars[name][_LISTING]) for name in hosts if hostvars[name].get(_LISTING)}
    backups = Backups(listings, FRESH_SECONDS)
    entries = []
    for name in listings:
        for product in _products(hostvars[name], backups.products_of(name)):
            entries.append(backups.of_server(name, product))
    return entries


def _products(facts: Facts, backed_up: set[str]) -> list[str]:
    """Return the products whose backups a host shows, or [""] if nothing names one. A server may be gone."""
    found = set(facts[selection.TURNS]) - {""}
    wanted = set(facts[_WANTED])
    if found:  # a database's group may include its load balancers, which lack nothing
        shown = found | (wanted & backed_up)
    else:
        shown = wanted or backed_up
    if not shown:
        return [""]
    return [product for product in ALL if product in shown and product != HAPROXY]
