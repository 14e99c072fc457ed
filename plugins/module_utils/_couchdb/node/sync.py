# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that shard replicas have caught up with each other.

Each replica pushes its changes to the others, and both sides store a checkpoint in _local/shard-sync-*. The check records every
update sequence once, then polls until the checkpoints reach it. Comparing with the current sequence would never pass under load,
because a push starts seconds after a write.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
from multiprocessing.pool import ThreadPool

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._http import connection
from ..api.client import CLUSTER_ARGUMENTS, NODE_LOCAL_ARGUMENTS
from .cluster import member_problems
from .node import NODE_API, read_node

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = dict(
    CLUSTER_ARGUMENTS,
    node={"type": "str"},
    all_pairs={"type": "bool", "default": False},
    databases={"type": "list", "elements": "str"},
    limit={"type": "int"},
    stall_timeout={"type": "int", "default": 3600},
    interval={"type": "float", "default": 2.0},
    wait={"type": "int", "default": 20},
    **NODE_LOCAL_ARGUMENTS
)

GATHER = ["up", "membership", "name"]
THREADS = 8
REST = 3
"""The pause after a poll, as a multiple of its duration."""
SHOWN = 5
"""Maximum number of lagging pairs in a result."""

ACCOUNT = "default/"
"""Cloudant Local's prefix for database names in shard maps."""

PAIR_KEYS = ("source_node", "source_uuid", "target_node", "target_uuid")

Range = collections.namedtuple("Range", ["database", "bounds", "shard", "nodes"])
"""A shard range, with its shard name and the nodes that hold a replica."""

Copy = collections.namedtuple("Copy", ["node", "uuid", "seq", "documents", "disk_format"])
"""A shard replica. documents includes deleted ones."""

Pair = collections.namedtuple("Pair", ["part", "source", "target", "at", "wanted"])
"""Replication progress from source to target in a range (part). at is None if a replica is missing."""


def is_behind(pair):
    # type: (Pair) -> bool
    return pair.at is None or pair.at < pair.wanted


def sequence(value):
    # type: (Any) -> int
    """Return the counter of an update sequence, which is a number, "12-g1AAAA...", or a list that begins with either."""
    if isinstance(value, list) and value:
        return sequence(value[0])
    try:
        return int(to_native(value, nonstring="simplerepr").partition("-")[0])
    except ValueError:
        raise FleetError(
            "{0!r} is not an update sequence".format(value), "a number, or a text that begins with one", reason="server"
        )


class Node(object):
    """One member, not thread-safe. name is the fallback Erlang name."""

    def __init__(self, client, host, port, name=None):
        # type: (Any, str, int, Optional[str]) -> None
        self.client = client
        self._host = host
        self._port = port
        self.name = name  # type: Any
        self.cloudant = False

    def observe(self):
        # type: () -> Found
        """Return the node's state for member_problems."""
        found = read_node(self.client, self._host, GATHER)
        self.name = found["name"] or self.name
        self.cloudant = found["product"] == "cloudant"
        membership = found.pop("membership")
        found.update(reached=True, host=self._host, port=self._port, name=self.name, **membership)
        return dict(found, internal_replication_jobs=self._jobs(membership["all_nodes"]))

    def _jobs(self, connected):
        # type: (List[str]) -> Optional[int]
        """Return None before 2.0 or for a wrong name, which member_problems reports."""
        if self.client.api() < NODE_API or self.name not in connected:
            return None
        return self.client.system(self.name)["internal_replication_jobs"]

    def maps(self):
        # type: () -> Dict[str, Found]
        """Return the shard name and replica nodes, by database and range."""
        return {self._database(name): shards for name, shards in self.client.shard_maps().items()}

    def _database(self, name):
        # type: (str) -> str
        return name[len(ACCOUNT) :] if self.cloudant and name.startswith(ACCOUNT) else name

    def copy(self, shard):
        # type: (str) -> Optional[Copy]
        """Return the node's replica of a shard, or None."""
        found = self._query(self.client.shard_info, shard)
        if found is None:
            return None
        if not found.get("uuid") or "update_seq" not in found:
            raise FleetError(
                "{0} does not report uuid and update_seq of its replica {1}".format(self.name, shard),
                "the node-local response of CouchDB 2.0 or later",
                "check port and node_local_port",
                reason="server",
            )
        documents = sum(found.get(key) or 0 for key in ("doc_count", "doc_del_count"))
        return Copy(
            self.name, found["uuid"], sequence(found["update_seq"]), documents, found.get("disk_format_version")
        )

    def checkpoints(self, shard):
        # type: (str) -> List[Found]
        """Return the checkpoint history of the node's replica."""
        found = []  # type: List[Found]
        for document in self._query(self.client.shard_checkpoints, shard) or []:
            history = document.get("history") or {}
            for entries in history.values() if isinstance(history, dict) else [history]:
                found += entries
        return found

    def last_seq(self, shard):
        # type: (str) -> Optional[int]
        """Return the sequence of the replica's last document change, or None if that is unknown."""
        found = self._query(self.client.shard_last_seq, shard)
        if found is None:
            return None
        last = sequence(found)
        if last == 0:  # an empty feed would leave nothing to wait for, so the document count must confirm it
            copy = self.copy(shard)
            if copy is None or copy.documents:
                return None
        return last

    def _query(self, query, shard):
        # type: (Callable[[Any, str], Any], str) -> Any
        """Return None if the replica is missing, as after its database was deleted."""
        try:
            return query(self.name, shard)
        except FleetError as error:
            if error.facts.get("reason") != "not-found":
                raise
            return None


class Observation(object):
    """The result of one poll."""

    def __init__(self, pairs, jobs, differing_maps):
        # type: (List[Pair], Dict[str, Optional[int]], List[str]) -> None
        self.pairs = pairs
        self.behind = [pair for pair in pairs if is_behind(pair)]
        self.jobs = jobs
        self.differing_maps = differing_maps

    @property
    def in_sync(self):
        # type: () -> bool
        """An empty job queue is necessary but not sufficient: it omits failed and unscheduled jobs."""
        return not self.behind and not self.differing_maps and not any(self.jobs.values())

    def describe(self):
        # type: () -> Found
        return {
            "in_sync": self.in_sync,
            "pairs": {"done": len(self.pairs) - len(self.behind), "total": len(self.pairs)},
            "pending": sum(pair.wanted - (pair.at or 0) for pair in self.behind),
            "behind": [_shown(pair) for pair in self.behind[:SHOWN]],
            "differing_maps": self.differing_maps,
            "jobs": self.jobs,
        }


def _shown(pair):
    # type: (Pair) -> Found
    return {
        "database": pair.part.database,
        "range": pair.part.bounds,
        "source": pair.source,
        "target": pair.target,
        "at": pair.at,
        "wanted": pair.wanted,
    }


class Observer(object):
    """Polls for the writes from before its first poll. each is a map function."""

    def __init__(self, nodes, each, subject=None, all_pairs=False, databases=None):
        # type: (List[Node], Callable[..., List[Any]], Optional[str], bool, Optional[List[str]]) -> None
        """subject: the Erlang name of the node whose pairs count; it alone may be in maintenance."""
        self._nodes = nodes
        self._each = each
        self._subject = subject
        self._all_pairs = all_pairs or subject is None
        self._databases = databases
        self._noted = {}  # type: Dict[Tuple[str, str], Copy]
        self._last = {}  # type: Dict[Tuple[str, str, int], int]
        self._first_maps = None  # type: Optional[List[Dict[str, Found]]]
        self._started = set()  # type: Set[str]

    def observe(self):
        # type: () -> Observation
        jobs = self._members()
        maps = self._maps()
        reference = maps[self._nodes.index(self._observers()[0])]
        ranges = self._ranges(reference)
        copies = self._note(self._query([(name, part.shard) for part in ranges for name in part.nodes], Node.copy))
        kept = self._query([place for place, copy in copies.items() if copy], Node.checkpoints)
        pairs = [self._pair(part, ends, copies, kept) for part in ranges for ends in self._ends(part)]
        if not pairs and reference:
            raise self._nothing_to_compare()
        return Observation(self._measured(pairs), jobs, _differing(maps))

    def _maps(self):
        # type: () -> List[Dict[str, Found]]
        """Return each node's shard maps, without the databases created since the first check.

        Like later writes, those reach every connected node anyway, and waiting for them would never end if clients keep creating some.
        """
        maps = self._each(lambda node: node.maps(), self._nodes)
        self._first_maps = self._first_maps or maps
        known = {_identity(ranges) for found in self._first_maps for ranges in found.values()}
        if self._databases:
            return maps
        return [_only_known(node_maps, known) for node_maps in maps]

    def start(self, databases):
        # type: (Iterable[str]) -> None
        """Trigger a sync once per database, because some versions sync only after a write."""
        for database in sorted(set(databases) - self._started):
            self._started.add(database)
            self._start(database)

    def _start(self, database):
        # type: (str) -> None
        try:
            any(node.client.sync_shards(database) for node in self._observers())
        except FleetError as error:
            if (
                error.facts.get("reason") != "not-found" and database in self._observers()[0].maps()
            ):  # else deleted meanwhile
                raise

    def _observers(self):
        # type: () -> List[Node]
        """Return the nodes with the subject last, because it may lack databases created while it was down."""
        return sorted(self._nodes, key=lambda node: node.name == self._subject)

    def _members(self):
        # type: () -> Dict[str, Optional[int]]
        """Return the internal replication jobs by node. Fail if a member is missing."""
        found = self._each(lambda node: node.observe(), self._nodes)
        problems = [problem for problem in member_problems(found, None) if not self._is_expected(problem)]
        if problems:
            raise FleetError(
                "Cannot compare replicas in an unhealthy cluster. {0}".format(
                    " ".join(problem["message"].rstrip(".") + "." for problem in problems)
                ),
                reason="members",
                problems=problems,
            )
        names = [node.name for node in self._nodes]
        if self._subject not in names + [None]:
            raise FleetError(
                "There is no node {0} in the cluster".format(self._subject),
                "one of: {0}".format(", ".join(sorted(names))),
                "correct node",
                reason="not-found",
            )
        return {node["name"]: node["internal_replication_jobs"] for node in found}

    def _is_expected(self, problem):
        # type: (Found) -> bool
        return problem["id"] in ("in-maintenance", "member-not-ready") and problem["nodes"] == [self._subject]

    def _ranges(self, maps):
        # type: (Dict[str, Found]) -> List[Range]
        """Return the ranges to compare."""
        missing = sorted(set(self._databases or []) - set(maps))
        if missing:
            raise FleetError(
                "There is no database {0}".format(", ".join(missing)),
                "databases that exist",
                "correct databases",
                reason="not-found",
            )
        found = [
            Range(database, bounds, shard, nodes)
            for database in sorted(self._databases or maps)
            for bounds, (shard, nodes) in sorted(maps[database].items())
        ]
        for part in found:
            self._check_holders(part)
        return [part for part in found if self._all_pairs or self._subject in part.nodes]

    def _check_holders(self, part):
        # type: (Range) -> None
        strangers = sorted(set(part.nodes) - {node.name for node in self._nodes})
        if part.nodes and not strangers:
            return
        raise FleetError(
            "{0} of {1} has {2}".format(
                part.bounds,
                to_native(part.database),
                "replicas on {0}, outside the cluster".format(", ".join(strangers)) if strangers else "no copies",
            ),
            "replicas on members",
            "restore the member under its former name, or update the shard map first",
            reason="shards",
        )

    def _nothing_to_compare(self):
        # type: () -> FleetError
        return FleetError(
            "There is nothing to compare: no range has two replicas{0}".format(
                ", one of them on {0}".format(self._subject) if self._subject else ""
            ),
            "at least one pair of replicas",
            "skip the comparison on a single node; otherwise check whether the node has lost its name or its shards",
            reason="shards",
        )

    def _query(self, places, query):
        # type: (Iterable[Tuple[str, str]], Callable[[Node, str], Any]) -> Dict[Tuple[str, str], Any]
        """Query all nodes in parallel, and return the responses by (node, shard)."""
        shards = {}  # type: Dict[str, List[str]]
        for name, shard in places:
            shards.setdefault(name, []).append(shard)
        holders = [node for node in self._nodes if node.name in shards]
        responses = self._each(lambda node: [query(node, shard) for shard in shards[node.name]], holders)
        return {
            (node.name, shard): response
            for node, found in zip(holders, responses)
            for shard, response in zip(shards[node.name], found)
        }

    def _note(self, copies):
        # type: (Dict[Tuple[str, str], Optional[Copy]]) -> Dict[Tuple[str, str], Optional[Copy]]
        """Return the replicas as first seen. A replaced file counts as a new replica."""
        for place, copy in copies.items():
            if copy and (place not in self._noted or self._noted[place].uuid != copy.uuid):
                self._noted[place] = copy
        return {place: copy and self._noted[place] for place, copy in copies.items()}

    def _ends(self, part):
        # type: (Range) -> List[Tuple[str, str]]
        """Return the ordered pairs of nodes to compare in a range."""
        pairs = [(source, target) for source, target in itertools.product(part.nodes, repeat=2) if source != target]
        if self._all_pairs:
            return pairs
        return [pair for pair in pairs if self._subject in pair]

    @staticmethod
    def _pair(part, ends, copies, kept):
        # type: (Range, Tuple[str, str], Dict[Any, Optional[Copy]], Dict[Any, List[Found]]) -> Pair
        source, target = (copies[name, part.shard] for name in ends)
        wanted = source.seq if source else 0
        if source is None or target is None:
            return Pair(part, ends[0], ends[1], None, wanted)
        at = min(_reached(kept[name, part.shard], source, target) for name in ends)
        return Pair(part, ends[0], ends[1], at, wanted)

    def _measured(self, pairs):
        # type: (List[Pair]) -> List[Pair]
        """Lower each target to the last document change, because checkpoints do not count changes such as _security."""
        unknown = {
            (pair.source, pair.part.shard, pair.wanted) for pair in pairs if is_behind(pair) and pair.at is not None
        } - set(self._last)
        responses = self._query({place[:2] for place in unknown}, Node.last_seq)
        for name, shard, noted in unknown:
            last = responses[name, shard]
            self._last[name, shard, noted] = noted if last is None else min(noted, last)
        return [
            pair._replace(wanted=self._last.get((pair.source, pair.part.shard, pair.wanted), pair.wanted))
            for pair in pairs
        ]


def _only_known(maps, identities):
    # type: (Dict[str, Found], Set[str]) -> Dict[str, Found]
    return {database: ranges for database, ranges in maps.items() if _identity(ranges) in identities}


def _identity(ranges):
    # type: (Found) -> str
    """Return NAME.CREATION_TIME of a database, which survives shard moves and splits."""
    return next((shard.split("/", 2)[-1] for shard, _nodes in ranges.values()), "")


def _reached(entries, source, target):
    # type: (List[Found], Copy, Copy) -> int
    """Return the checkpointed source sequence on one side. The uuids must match: a recreated replica has the same name."""
    wanted = (source.node, source.uuid, target.node, target.uuid)
    reached = 0
    for entry in entries:
        if tuple(entry.get(key) for key in PAIR_KEYS) == wanted:
            reached = max(reached, sequence(entry.get("source_seq")))
    return reached


def _differing(maps):
    # type: (List[Dict[str, Found]]) -> List[str]
    """Return the databases whose shard maps differ between nodes."""
    known = {database for found in maps for database in found}
    differing = []
    for database in sorted(known):
        if any(node_maps.get(database) != maps[0].get(database) for node_maps in maps):
            differing.append(database)
    return differing


def watch(observer, limit, interval, clock, sleep):
    # type: (Observer, float, float, Callable[[], float], Callable[[float], Any]) -> Observation
    """Poll until all replicas are in sync or the limit expires, and return the last result."""
    deadline = clock() + limit
    while True:
        begun = clock()
        found = observer.observe()
        pause = max(interval, REST * (clock() - begun))
        if found.in_sync or clock() >= deadline:
            return found
        observer.start(pair.part.database for pair in found.behind)
        sleep(max(0.0, min(pause, deadline - clock())))


def compare(params, connect, check_mode, clock, sleep):
    # type: (Found, Callable[[Found], Any], bool, Callable[[], float], Callable[[float], Any]) -> Found
    """Return the result of cloudant_sync."""
    begun = clock()
    if not params["nodes"]:
        raise FleetError("No nodes are given", "the address of every member", "set nodes", reason="members")
    nodes = [_node(params, address, connect) for address in params["nodes"]]
    pool = ThreadPool(min(len(nodes), THREADS))
    try:
        observer = Observer(nodes, pool.map, params["node"], params["all_pairs"], params["databases"])
        limit = (
            0
            if check_mode
            else min(params["wait"], params["stall_timeout"] if params["limit"] is None else params["limit"])
        )
        found = watch(observer, limit, params["interval"], clock, sleep)
    finally:
        pool.terminate()
    return dict(
        found.describe(),
        changed=False,
        seconds=round(clock() - begun, 1),
        requests=sum(node.client.requests for node in nodes),
    )


def _node(params, address, connect):
    # type: (Found, Found, Callable[[Found], Any]) -> Node
    target = connection.target(params, address)
    return Node(connect(target), target["host"], target["port"], address["name"])
