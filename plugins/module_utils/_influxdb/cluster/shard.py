# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a shard to a data node, or removes a replica, with the checks that the meta nodes leave out."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from .cluster import find_leader
from .damage import confirmed_losses
from .data_nodes import DataNodes
from .placement import is_closed
from .removal import remove_replica, require_redundant
from .replicas import Comparison, Pair

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def set_copy(params, connect, check_mode, now, data_nodes=DataNodes):
    # type: (Found, Callable[[Found], Any], bool, str, Any) -> Found
    """Return the result of influxdb_cluster_shard. now: RFC3339 in UTC."""
    leader = find_leader(params, connect)[0]
    nodes = data_nodes(params, leader.members())
    [shard] = nodes.with_sizes([_find(leader.shards(), params["shard"])])
    own, wanted = copy_of(shard, params["address"]), params["state"] == "present"
    if wanted and own and own["error"] and (shard["id"], own["address"]) in confirmed_losses(nodes, [shard]):
        own = None
    if wanted == (own is not None):
        return {"changed": False, "shard": shard}
    leader.require_changeable()
    warnings = []  # type: List[str]
    if own:
        warnings = require_redundant(leader, nodes, own["address"], [shard["id"]], params["accept"])
        if not check_mode:
            remove_replica(leader, shard["id"], own["address"])
    else:
        source = _source(shard, params["source"], now)
        if not check_mode:
            leader.copy_shard(shard["id"], source["address"], params["address"])
            why = reject_bad_copy(
                leader, nodes, nodes.with_sizes(leader.shards()), (shard["id"], source, params["address"])
            )
            if why:
                raise FleetError(why, "a replica equal to its source", "run again", reason="copy-differs")
    return {"changed": True, "shard": _find(leader.shards(), params["shard"]), "warnings": warnings}


def reject_bad_copy(leader, nodes, shards, copy):
    # type: (Any, Any, List[Found], Tuple[int, Found, str]) -> Optional[str]
    """Return why a new replica is not equal to its source, or None. copy: shard id, the source before the copy, and the destination.

    A bad replica is removed, because it would serve queries. It stays if its source is gone, because it may be all that is left.
    """
    number, source, address = copy
    shard = _find(shards, number)
    new, origin = copy_of(shard, address), copy_of(shard, source["address"])
    if new is None:
        return "Shard {0} was not copied to {1}".format(number, address)
    if origin is None or origin["error"]:
        return "The new replica of shard {0} on {1} is unverified: its source cannot be read".format(number, address)
    if source["state"] == "cold":
        why = _file_difference(number, source, origin, new)
    else:
        pairs = [Pair(number, origin["address"], new["address"]), Pair(number, new["address"], origin["address"])]
        found = Comparison(nodes, shards).run(pairs)
        if found.unread:
            return "The new replica of shard {0} on {1} is unverified: {2}".format(
                number, address, min(found.unread.values())
            )
        why = min(found.lacks.values()) if found.lacks else None
    if why:
        remove_replica(leader, number, new["address"])
    return why and why + "; the new replica was removed"


def _find(shards, number):
    # type: (List[Found], int) -> Found
    found = next((shard for shard in shards if shard["id"] == number), None)
    if found is None:
        raise _refusal(
            "no-shard", "There is no shard {0}".format(number), "an existing shard id", "see influxdb_cluster_info"
        )
    return found


def copy_of(shard, address):
    # type: (Found, str) -> Optional[Found]
    """Return the owner at an address, or None."""
    return next((owner for owner in shard["owners"] if owner["address"].lower() == address.lower()), None)


def _source(shard, address, now):
    # type: (Found, Optional[str], str) -> Found
    """Return the named or else the largest replica. It must be cold, because the copy would miss concurrent writes."""
    copies = sorted((owner for owner in shard["owners"] if not owner["error"]), key=lambda owner: owner["size"])
    found = copy_of(shard, address) if address else (copies or [None])[-1]
    if not found or found["error"]:
        raise _refusal(
            "no-source",
            "{0} has no readable replica of shard {1}".format(address or "The cluster", shard["id"]),
            "a data node that is up and has the shard",
            "see its owners (influxdb_cluster_info)",
        )
    if not (found["state"] == "cold" if found["state"] else is_closed(shard, now)):
        raise _refusal(
            "shard-hot",
            "Shard {0} is hot: it was written to recently".format(shard["id"]),
            "a cold shard, because the copy would miss concurrent writes",
            "truncate the current shards (influxdb_cluster_truncate), stop writing old points, and wait until it is cold",
        )
    return found


def _file_difference(number, before, source, copy):
    # type: (int, Found, Found, Found) -> Optional[str]
    """A cold shard has only complete files, which are copied as they are. before and source: the source before and after the copy."""
    what = "The new replica of shard {0} on {1}".format(number, copy["address"])
    if copy["error"]:
        return "{0} cannot be read ({1})".format(what, copy["error"])
    if (source["state"], source["modified"]) != (before["state"], before["modified"]):
        return "{0} lacks changes made on {1} during the copy".format(what, source["address"])
    if copy["size"] != before["size"]:
        return "{0} has {1} bytes, but its source on {2} has {3}".format(
            what, copy["size"], source["address"], before["size"]
        )
    return None


def _refusal(reason, found, expected, remedy):
    # type: (str, str, str, str) -> FleetError
    return FleetError(found, expected, remedy, reason=reason)
