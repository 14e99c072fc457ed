# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a shard to a data node, or removes a replica, with the checks that the meta nodes leave out.

A copy overwrites the destination's files, and misses the writes that arrive meanwhile. So set_copy() copies onto an
owner only if that owner confirms that it has lost the shard, and only from a cold replica. Where the meta nodes report
no state, a closed shard counts as cold. A removal must pass removal.py.

Each new replica is then checked: by size and modification time if its source was reported as cold, and otherwise by
value. A bad replica is removed, because it would serve queries. If its source is gone or the comparison fails, it is
reported and stays, because it may be all that is left. A readable replica that exists already is not checked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError
from ..._http.addresses import resolve
from .changes import after_change
from .damage import confirmed_losses
from .data_nodes import DataNodes
from .identity import Members
from .leader import find_leader
from .placement import COPY, Step, is_closed
from .removal import remove_replica, require_redundant
from .replicas import Comparison, Pair

Owner = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]


def set_copy(params, connect, check_mode, now, data_nodes=DataNodes, resolve=resolve):
    # type: (Params, t.Callable[[Params], t.Any], bool, str, t.Any, t.Any) -> dict[str, t.Any]
    """Return the result of influxdb_cluster_shard. now: RFC3339 in UTC."""
    leader = find_leader(params, connect).client
    members = Members(params, connect, leader.members(), data_nodes, resolve)
    nodes = members.data_nodes
    shard = _find_shard(leader.shards(), params["shard"])
    [shard] = nodes.with_sizes([shard])

    should_exist = params["state"] == "present"
    address = members.data_address(params["address"], to_remove=not should_exist)
    owner = owner_at(shard, address)
    if should_exist and owner and _has_lost(nodes, shard, owner):
        owner = None
    exists = owner is not None
    if exists == should_exist:
        return {"changed": False, "shard": shard}

    leader.require_changeable()
    warnings = []  # type: list[str]
    if owner:
        warnings = require_redundant(leader, nodes, owner["address"], [shard["id"]], params["accept"])
        if not check_mode:
            remove_replica(leader, shard["id"], owner["address"])
    else:
        source_address = members.data_address(params["source"]) if params["source"] else None
        source = _select_source(shard, source_address, now)
        if not check_mode:
            _copy_and_check(leader, nodes, Step(COPY, shard, source, address))
    with after_change():
        return {"changed": True, "shard": _find_shard(leader.shards(), params["shard"]), "warnings": warnings}


def _has_lost(nodes, shard, owner):
    # type: (DataNodes, Shard, Owner) -> bool
    """Return whether the meta nodes and the owner itself agree that its replica is lost."""
    if not owner["error"]:
        return False
    return (shard["id"], owner["address"]) in confirmed_losses(nodes, [shard])


def _copy_and_check(leader, nodes, step):
    # type: (t.Any, DataNodes, Step) -> None
    leader.copy_shard(step.shard["id"], step.source["address"], step.destination)
    with after_change():
        shards = nodes.with_sizes(leader.shards())
        defect = reject_bad_copy(leader, nodes, shards, step)
        if defect:
            raise FleetError(defect, "a replica equal to its source", "run again", reason="copy-differs")


def reject_bad_copy(leader, nodes, shards, step):
    # type: (t.Any, DataNodes, list[Shard], Step) -> t.Optional[str]
    """Return what is wrong with the replica that a step has made, or None. Remove it if it differs from its source.

    step has the source as it was before the copy. shards were read after it.
    """
    shard_id = step.shard["id"]
    shard = _find_shard(shards, shard_id)
    new = owner_at(shard, step.destination)
    source = owner_at(shard, step.source["address"])
    if new is None:
        return "Shard {0} was not copied to {1}".format(shard_id, step.destination)
    unverified = "The new replica of shard {0} on {1} is unverified: {2}"
    if source is None or source["error"]:
        return unverified.format(shard_id, step.destination, "its source cannot be read")

    difference = None
    if step.source["state"] == "cold":
        # A cold shard has only complete files, which are copied as they are.
        difference = _file_difference(shard_id, step.source, source, new)
    else:
        pairs = [Pair(shard_id, source["address"], new["address"]), Pair(shard_id, new["address"], source["address"])]
        comparison = Comparison(nodes, shards).run(pairs)
        if comparison.unread:
            return unverified.format(shard_id, step.destination, min(comparison.unread.values()))
        if comparison.lacks:
            difference = min(comparison.lacks.values())
    if not difference:
        return None
    remove_replica(leader, shard_id, new["address"])
    return difference + "; the new replica was removed"


def _file_difference(shard_id, source_before, source_after, new):
    # type: (int, Owner, Owner, Owner) -> t.Optional[str]
    """Return how the files of a new replica differ from those of its source, or None."""
    subject = "The new replica of shard {0} on {1}".format(shard_id, new["address"])
    if new["error"]:
        return "{0} cannot be read ({1})".format(subject, new["error"])
    if source_after["state"] != source_before["state"] or source_after["modified"] != source_before["modified"]:
        return "{0} lacks changes made on {1} during the copy".format(subject, source_after["address"])
    if new["size"] != source_before["size"]:
        template = "{0} has {1} bytes, but its source on {2} has {3}"
        return template.format(subject, new["size"], source_after["address"], source_before["size"])
    return None


def _find_shard(shards, shard_id):
    # type: (list[Shard], int) -> Shard
    """Return the shard with an id. Fail if there is none."""
    for shard in shards:
        if shard["id"] == shard_id:
            return shard
    message = "There is no shard {0}".format(shard_id)
    raise FleetError(message, "an existing shard id", "see influxdb_cluster_info", reason="no-shard")


def owner_at(shard, address):
    # type: (Shard, str) -> t.Optional[Owner]
    """Return a shard's owner at an address, whatever its case, or None."""
    for owner in shard["owners"]:
        if owner["address"].lower() == address.lower():
            return owner
    return None


def _select_source(shard, address, now):
    # type: (Shard, t.Optional[str], str) -> Owner
    """Return the owner at an address, or without one that of the largest replica. It must be readable and cold."""
    source = owner_at(shard, address) if address else _largest_readable(shard)
    if not source or source["error"]:
        raise FleetError(
            "{0} has no readable replica of shard {1}".format(address or "The cluster", shard["id"]),
            "a data node that is up and has the shard",
            "see its owners (influxdb_cluster_info)",
            reason="no-source",
        )

    if source["state"]:
        is_cold = source["state"] == "cold"
    else:
        # Early versions of InfluxDB Enterprise report no state.
        is_cold = is_closed(shard, now)
    if not is_cold:
        raise FleetError(
            "Shard {0} is hot: it was written to recently".format(shard["id"]),
            "a cold shard, because the copy would miss concurrent writes",
            "truncate the current shards (influxdb_cluster_truncate), stop writing old points, and wait until it is cold",
            reason="shard-hot",
        )
    return source


def _largest_readable(shard):
    # type: (Shard) -> t.Optional[Owner]
    """Return the owner of the largest readable replica, the last one if several are equal, or None."""
    owners = [owner for owner in shard["owners"] if not owner["error"]]
    if not owners:
        return None
    owners.sort(key=lambda owner: owner["size"])
    return owners[-1]
