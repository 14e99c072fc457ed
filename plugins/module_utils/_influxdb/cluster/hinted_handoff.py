# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the hinted handoff queues of the data nodes, and waits for them to drain.

A data node queues the writes that it cannot deliver to another owner. The queues count as drained if they are empty in
each of several looks, and no node's counter of queued points has risen between two looks. If only the queues for
one node are asked for, points that are queued for another, slow node do not count.

A server without hinted handoff statistics is an error, not an empty queue. Empty queues do not show that the replicas
are equal: replicas.py does.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.progress import Deadline
from ..._http import connection

Params = t.Dict[str, t.Any]
Result = t.Dict[str, t.Any]
Sleep = t.Callable[[float], t.Any]

QUERY = u"SHOW STATS FOR 'write'; SHOW STATS FOR 'hh_processor'; SHOW DIAGNOSTICS"
DELIVERY_SECONDS = 90
"""How long await_delivery() waits. A queue shows its bytes until it is purged, once a minute."""
WAIT_PAUSE = 5.0
SHORT_PAUSE = 2.0
UNKNOWN_DESTINATION = "unknown"


def wait_until_drained(read, stall_timeout, clock, sleep, report, pause=WAIT_PAUSE):
    # type: (t.Callable[[], Result], float, t.Callable[[], float], Sleep, t.Callable[[Result], t.Any], float) -> Result
    """Repeat read() until the queues are drained, or have not shrunk for stall_timeout seconds.

    Return its last result, or raise its last error. report gets each earlier result or error, before the pause.
    """
    deadline = Deadline(stall_timeout, clock)
    while True:
        try:
            result = read()
            deadline.observe(-result["bytes"])
            if result["drained"] or not deadline.left():
                return result
        except FleetError as error:
            if not deadline.left():
                raise
            result = {"error": str(error)}
        seconds = min(pause, deadline.left())
        report(result)
        sleep(seconds)


def read_hinted_handoff(params, connect, sleep):
    # type: (Params, t.Callable[[Params], t.Any], Sleep) -> Result
    """Return the result of influxdb_hinted_handoff_info. connect makes a client from the parameters of a data node."""
    targets = connection.targets(params, "data_nodes")
    clients = [connect(target) for target in targets]
    earlier_readings = []  # type: list[Result]
    for look in range(params["looks"]):
        if look > 0:
            sleep(params["interval"])
        readings = [read_queues(client, params["node_id"]) for client in clients]
        queued_bytes = sum(sum(reading["queues"].values()) for reading in readings)
        has_new_points = any(_has_queued_between(before, now) for before, now in zip(earlier_readings, readings))
        is_drained = not queued_bytes and not has_new_points
        if not is_drained:
            break
        earlier_readings = readings

    nodes = [
        {"queues": reading["queues"], "enabled": reading["enabled"], "host": target["host"], "port": target["port"]}
        for reading, target in zip(readings, targets)
    ]
    return {"drained": is_drained, "bytes": queued_bytes, "data_nodes": nodes}


def _has_queued_between(before, now):
    # type: (Result, Result) -> bool
    """Return whether a data node may have added points to the queues in question between two readings."""
    if now["points"] == before["points"]:
        return False
    if now["points"] < before["points"]:  # a restart has reset the counters
        return bool(now["points"])
    if not before["has_other_queues"] and not now["has_other_queues"]:
        return True
    if None in before["points_by_queue"] + now["points_by_queue"]:
        return True
    return bool(sum(now["points_by_queue"]) != sum(before["points_by_queue"]))


def read_queues(client, node_id=None):
    # type: (t.Any, t.Optional[int]) -> Result
    """Return the state of one data node's queues. node_id leaves out those that are known to be for other nodes.

    queues: the queued bytes by destination id. points: its counter of queued points, for all destinations.
    points_by_queue: each queue's own counter, or None. enabled: whether it queues at all, or None if it does not say.
    """
    rows = client.query(QUERY)
    queues = {}  # type: dict[str, int]
    points_by_queue = []  # type: list[t.Any]
    has_other_queues = False
    for row in rows:
        if row["_name"] != "hh_processor":
            continue
        # The manual of InfluxDB Enterprise 1.2 lists queueDepth only, and no tags.
        tags = row["_tags"] or {}
        destination = tags.get("node", UNKNOWN_DESTINATION)
        if node_id is None or destination in (str(node_id), UNKNOWN_DESTINATION):
            size = row["queueBytes"] if "queueBytes" in row else row["queueDepth"]
            queues[destination] = queues.get(destination, 0) + size
            points_by_queue.append(row.get("writeShardReqPoints"))
        else:
            has_other_queues = True

    points = _first_value(rows, "write", "pointReqHH")
    if points is None:
        raise FleetError(
            "{0} has no hinted handoff statistics".format(client.url),
            "a data node of InfluxDB Enterprise or InfluxDB Cluster",
            "name the data nodes of the cluster in data_nodes",
            reason="server",
        )
    return {
        "queues": queues,
        "has_other_queues": has_other_queues,
        "points": points,
        "points_by_queue": points_by_queue,
        "enabled": _first_value(rows, "config-hh", "enabled"),
    }


def _first_value(rows, table, column):
    # type: (list[dict[str, t.Any]], str, str) -> t.Any
    """Return a column of a table's first row, or None."""
    for row in rows:
        if row["_name"] == table:
            return row.get(column)
    return None


def await_delivery(nodes, shards, sleep):
    # type: (t.Any, list[dict[str, t.Any]], Sleep) -> None
    """Pause for up to DELIVERY_SECONDS, until each owner of these shards has shown empty queues once.

    Queues that stay are no error here: the comparison that follows reports what is left.
    """
    owners = sorted({owner["address"] for shard in shards for owner in shard["owners"]})
    queuing = [address for address in owners if _is_queuing(nodes, address)]
    paused = 0.0
    while queuing and paused < DELIVERY_SECONDS:
        sleep(SHORT_PAUSE)
        paused += SHORT_PAUSE
        queuing = [address for address in queuing if _is_queuing(nodes, address)]


def _is_queuing(nodes, address):
    # type: (t.Any, str) -> bool
    """Return whether a data node can be queried, and has queued bytes."""
    try:
        queues = read_queues(nodes.reader(address).client)["queues"]
    except FleetError:
        return False
    return any(queues.values())
