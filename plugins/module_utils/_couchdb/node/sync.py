# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that shard replicas have caught up with each other.

Each replica pushes its changes to the others, and both sides store a checkpoint in _local/shard-sync-*. The check
records every update sequence once, then polls until the checkpoints reach it. Comparing with the current sequence would
never pass under load, because a push starts seconds after a write.

"In sync" means: both checkpoints of every compared pair cover the document changes from before the first poll, and all
nodes have the same shard maps. Job queues do not count: they can be empty on a stale node, and need never empty under
load. An unhealthy cluster is an error, and so are databases without any pair to compare. Later writes, later databases,
the content of documents, and changes that checkpoints do not count, such as those of _security, are not seen.

The wait for one set of sequences is a round, which can span many calls. A node in maintenance mode also misses the
writes during a round, so rounds repeat while they get shorter. Only a round in another mode leaves it without a gap.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.threads import thread_pool
from ..api.client import CLUSTER_ARGUMENTS, NODE_LOCAL_ARGUMENTS, member_targets
from .cluster import member_problems
from .replicas import (
    Node,
    Replica,  # noqa: F401
    pair_of,
    sequence,
)
from .stalled_logins import PatientClient

Json = t.Dict[str, t.Any]
ShardMaps = t.Dict[str, Json]
Goals = t.Dict[str, t.Dict[str, int]]

SHORT_ROUND = 20
"""Seconds. By default, no further round follows one that is this short."""
SHRINKING = 0.9
"""A round must be shorter than this fraction of the previous one, or another would gain nothing."""

ARGUMENTS = dict(
    CLUSTER_ARGUMENTS,
    node={"type": "str"},
    all_pairs={"type": "bool", "default": False},
    databases={"type": "list", "elements": "str"},
    limit={"type": "int"},
    stall_timeout={"type": "int", "default": 3600},
    interval={"type": "float", "default": 2.0},
    wait={"type": "int", "default": SHORT_ROUND},
    round={"type": "dict"},
    **NODE_LOCAL_ARGUMENTS
)

MAX_THREADS = 8
PAUSE_FACTOR = 3
"""The shortest pause after a poll, as a multiple of its duration."""
EAGER_SECONDS = 4
"""PAUSE_FACTOR applies only after these. A few missed changes arrive within them, while their node is out of service."""
MAX_PAIRS_SHOWN = 5
"""Maximum number of lagging pairs in a result."""

Range = collections.namedtuple("Range", ["database", "bounds", "shard", "nodes"])
"""A shard range, with its shard name and the nodes that hold a replica."""

Location = collections.namedtuple("Location", ["node", "shard"])
"""Where a replica is: the Erlang name of its node, and its shard name."""

Pair = collections.namedtuple("Pair", ["shard_range", "source", "target", "reached", "wanted"])
"""Replication progress from the node source to the node target, in update sequences of the source.

reached is None if either replica is missing.
"""

Goal = collections.namedtuple("Goal", ["location", "seq"])
"""The update sequence that was recorded for a replica."""


def is_behind(pair):
    # type: (Pair) -> bool
    return pair.reached is None or pair.reached < pair.wanted


def needs_another_round(seconds, previous_seconds, short=SHORT_ROUND):
    # type: (float, t.Optional[float], float) -> bool
    """Return whether a node in maintenance mode should also wait for the writes during a round of this duration."""
    if seconds <= short:
        return False
    return previous_seconds is None or seconds < SHRINKING * previous_seconds


class Observation(object):
    """The result of one poll. jobs has the number of internal replication jobs by node, None where it is unknown."""

    def __init__(self, pairs, jobs, differing_maps):
        # type: (list[Pair], dict[str, t.Optional[int]], list[str]) -> None
        self.pairs = pairs
        self.behind = [pair for pair in pairs if is_behind(pair)]
        self.jobs = jobs
        self.differing_maps = differing_maps

    @property
    def in_sync(self):
        # type: () -> bool
        return not self.behind and not self.differing_maps

    def describe(self):
        # type: () -> Json
        """Return the poll as a part of the module's result."""
        return {
            "in_sync": self.in_sync,
            "pairs": {"done": len(self.pairs) - len(self.behind), "total": len(self.pairs)},
            "pending": sum(pair.wanted - (pair.reached or 0) for pair in self.behind),
            "behind": [_describe_pair(pair) for pair in self.behind[:MAX_PAIRS_SHOWN]],
            "differing_maps": self.differing_maps,
            "jobs": self.jobs,
        }


def _describe_pair(pair):
    # type: (Pair) -> Json
    return {
        "database": pair.shard_range.database,
        "range": pair.shard_range.bounds,
        "source": pair.source,
        "target": pair.target,
        "at": pair.reached,
        "wanted": pair.wanted,
    }


class Observer(object):
    """Polls for the writes from before its first poll.

    each(function, nodes) returns the function's result for every node, in order. subject is the Erlang name of the only
    node that may be out of service. Only its pairs count, unless all_pairs is set or there is no subject. databases
    limits the pairs to those of some databases. goals are those of an earlier observer, whose round this one continues.
    """

    def __init__(self, nodes, each, subject=None, all_pairs=False, databases=None, goals=None):
        # type: (list[Node], t.Callable[..., list[t.Any]], t.Optional[str], bool, t.Optional[list[str]], t.Optional[Goals]) -> None
        self._nodes = nodes
        self._each = each
        self._subject = subject
        self._all_pairs = all_pairs or subject is None
        self._databases = databases
        # The sequences to reach, by database identity and replica. Names are keys, because values can be masked.
        self.goals = {}  # type: Goals
        if goals is not None:
            self.goals = goals
        self.is_subject_in_maintenance = False
        self._lowered_goals = {}  # type: dict[Goal, int]
        self._triggered_databases = set()  # type: set[str]

    def observe(self):
        # type: () -> Observation
        """Poll all nodes once."""
        jobs = self._check_members()
        maps_of_nodes = self._read_maps()
        reference_node = self._nodes_with_subject_last()[0]
        reference_maps = maps_of_nodes[self._nodes.index(reference_node)]
        pairs = self._read_pairs(self._ranges_to_compare(reference_maps))
        if reference_maps and not pairs:
            raise self._nothing_to_compare()
        return Observation(self._lower_to_last_change(pairs), jobs, _databases_with_differing_maps(maps_of_nodes))

    def start(self, databases):
        # type: (t.Iterable[str]) -> None
        """Trigger a sync once per database, because some versions sync only after a write."""
        for database in sorted(set(databases) - self._triggered_databases):
            self._triggered_databases.add(database)
            self._trigger_sync(database)

    def _trigger_sync(self, database):
        # type: (str) -> None
        """Request a sync from the first node whose version supports that. A deleted database is no error."""
        nodes = self._nodes_with_subject_last()
        try:
            for node in nodes:
                if node.client.sync_shards(database):
                    return
        except FleetError as error:
            was_deleted = error.facts.get("reason") == "not-found" or database not in nodes[0].maps()
            if not was_deleted:
                raise

    def _nodes_with_subject_last(self):
        # type: () -> list[Node]
        # The subject may lack databases that were created while it was down.
        return sorted(self._nodes, key=lambda node: node.name == self._subject)

    def _check_members(self):
        # type: () -> dict[str, t.Optional[int]]
        """Fail if the cluster is unhealthy or lacks the subject. Return the internal replication jobs by node."""
        states = self._each(lambda node: node.observe(), self._nodes)
        problems = [problem for problem in member_problems(states, None) if not self._is_expected(problem)]
        if problems:
            sentences = [problem["message"].rstrip(".") + "." for problem in problems]
            raise FleetError(
                "Cannot compare replicas in an unhealthy cluster. {0}".format(" ".join(sentences)),
                reason="members",
                problems=problems,
            )
        names = [node.name for node in self._nodes]
        if self._subject is not None and self._subject not in names:
            raise FleetError(
                "There is no node {0} in the cluster".format(self._subject),
                "one of: {0}".format(", ".join(sorted(names))),
                "correct node",
                reason="not-found",
            )
        subject_state = [state for state in states if state["name"] == self._subject]
        self.is_subject_in_maintenance = any(state["up"]["status"] == "maintenance_mode" for state in subject_state)
        return {state["name"]: state["internal_replication_jobs"] for state in states}

    def _is_expected(self, problem):
        # type: (Json) -> bool
        """Return whether a problem only says that the subject is out of service."""
        return problem["id"] in ("in-maintenance", "member-not-ready") and problem["nodes"] == [self._subject]

    def _read_maps(self):
        # type: () -> list[ShardMaps]
        """Return each node's shard maps. Unless databases are named, omit those created since the first poll."""
        maps_of_nodes = self._each(lambda node: node.maps(), self._nodes)
        if not self.goals:
            for maps in maps_of_nodes:
                self.goals.update((_identity(ranges), {}) for ranges in maps.values())
        if self._databases:
            return maps_of_nodes
        # Like later writes, later databases reach every connected node anyway. Waiting for them would never end if
        # clients keep creating some.
        return [_with_identities(maps, set(self.goals)) for maps in maps_of_nodes]

    def _ranges_to_compare(self, maps):
        # type: (ShardMaps) -> list[Range]
        """Return the ranges in order. Fail if a named database is missing, or if a range's replicas are."""
        missing = sorted(set(self._databases or []) - set(maps))
        if missing:
            raise FleetError(
                "There is no database {0}".format(", ".join(missing)),
                "databases that exist",
                "correct databases",
                reason="not-found",
            )
        ranges = []
        for database in sorted(self._databases or maps):
            for bounds, (shard, nodes) in sorted(maps[database].items()):
                shard_range = Range(database, bounds, shard, nodes)
                self._check_replica_nodes(shard_range)
                if self._all_pairs or self._subject in nodes:
                    ranges.append(shard_range)
        return ranges

    def _check_replica_nodes(self, shard_range):
        # type: (Range) -> None
        """Fail if a range has no replica, or one outside the cluster."""
        non_members = sorted(set(shard_range.nodes) - {node.name for node in self._nodes})
        if non_members:
            problem = "replicas on {0}, outside the cluster".format(", ".join(non_members))
        elif not shard_range.nodes:
            problem = "no copies"
        else:
            return
        raise FleetError(
            "{0} of {1} has {2}".format(shard_range.bounds, to_native(shard_range.database), problem),
            "replicas on members",
            "restore the member under its former name, or update the shard map first",
            reason="shards",
        )

    def _nothing_to_compare(self):
        # type: () -> FleetError
        problem = "There is nothing to compare: no range has two replicas"
        if self._subject:
            problem += ", one of them on {0}".format(self._subject)
        return FleetError(
            problem,
            "at least one pair of replicas",
            "skip the comparison on a single node; otherwise check whether the node has lost its name or its shards",
            reason="shards",
        )

    def _read_pairs(self, ranges):
        # type: (list[Range]) -> list[Pair]
        """Query the replicas of the ranges and their checkpoints, and return the progress of each pair."""
        locations = []  # type: list[Location]
        for shard_range in ranges:
            locations += [Location(node, shard_range.shard) for node in shard_range.nodes]
        replicas = self._as_first_seen(self._query(locations, Node.replica))
        checkpoints = self._query(list(replicas), Node.checkpoints)
        pairs = []
        for shard_range in ranges:
            for source, target in self._directions(shard_range):
                pairs.append(_progress(shard_range, source, target, replicas, checkpoints))
        return pairs

    def _query(self, locations, query):
        # type: (t.Iterable[Location], t.Callable[[Node, str], t.Any]) -> dict[Location, t.Any]
        """Return query(node, shard) for each location. The nodes work in parallel, each on one shard at a time."""
        locations_by_node = {}  # type: dict[str, list[Location]]
        for location in locations:
            locations_by_node.setdefault(location.node, []).append(location)

        def query_node(node):
            # type: (Node) -> dict[Location, t.Any]
            return {location: query(node, location.shard) for location in locations_by_node[node.name]}

        nodes = [node for node in self._nodes if node.name in locations_by_node]
        responses = {}  # type: dict[Location, t.Any]
        for responses_of_node in self._each(query_node, nodes):
            responses.update(responses_of_node)
        return responses

    def _as_first_seen(self, current):
        # type: (dict[Location, t.Optional[Replica]]) -> dict[Location, Replica]
        """Return the replicas that exist now, each with its first sequence. A replaced file is a new replica."""
        replicas = {}
        for location, replica in current.items():
            if replica is None:
                continue
            sequences = self.goals.setdefault(_identity_of_shard(location.shard), {})
            key = u" ".join((location.node, location.shard, replica.uuid))
            first_seq = sequences.setdefault(key, replica.seq)
            replicas[location] = replica._replace(seq=first_seq)
        return replicas

    def _directions(self, shard_range):
        # type: (Range) -> list[tuple[str, str]]
        """Return source and target of each pair to compare in a range."""
        directions = []
        for source, target in itertools.product(shard_range.nodes, repeat=2):
            is_compared = self._all_pairs or self._subject in (source, target)
            if source != target and is_compared:
                directions.append((source, target))
        return directions

    def _lower_to_last_change(self, pairs):
        # type: (list[Pair]) -> list[Pair]
        """Return the pairs, with wanted lowered to the source's last document change where one of its pairs lags.

        The update sequence also counts changes such as those of _security, which no checkpoint ever reaches.
        """
        unmet_goals = {_goal(pair) for pair in pairs if pair.reached is not None and is_behind(pair)}
        new_goals = unmet_goals - set(self._lowered_goals)
        last_changes = self._query({goal.location for goal in new_goals}, Node.last_seq)
        for goal in new_goals:
            last_change = last_changes[goal.location]
            self._lowered_goals[goal] = goal.seq if last_change is None else min(goal.seq, last_change)
        return [pair._replace(wanted=self._lowered_goals.get(_goal(pair), pair.wanted)) for pair in pairs]


def _goal(pair):
    # type: (Pair) -> Goal
    return Goal(Location(pair.source, pair.shard_range.shard), pair.wanted)


def _progress(shard_range, source_node, target_node, replicas, checkpoints):
    # type: (Range, str, str, dict[Location, Replica], dict[Location, list[Json]]) -> Pair
    """Return how far one replica has pushed its changes to another. The lower of their two checkpoints counts."""
    source_location = Location(source_node, shard_range.shard)
    target_location = Location(target_node, shard_range.shard)
    source = replicas.get(source_location)
    target = replicas.get(target_location)
    if source is None:
        return Pair(shard_range, source_node, target_node, reached=None, wanted=0)
    if target is None:
        return Pair(shard_range, source_node, target_node, reached=None, wanted=source.seq)
    on_source = _checkpointed_seq(checkpoints[source_location], source, target)
    on_target = _checkpointed_seq(checkpoints[target_location], source, target)
    return Pair(shard_range, source_node, target_node, reached=min(on_source, on_target), wanted=source.seq)


def _checkpointed_seq(checkpoints, source, target):
    # type: (list[Json], Replica, Replica) -> int
    """Return the highest sequence of the source that one side has checkpointed for the target, or 0."""
    # The uuids must match too: a recreated replica has the same name.
    pair = (source.node, source.uuid, target.node, target.uuid)
    reached = 0
    for checkpoint in checkpoints:
        if pair_of(checkpoint) == pair:
            reached = max(reached, sequence(checkpoint.get("source_seq")))
    return reached


def _with_identities(maps, identities):
    # type: (ShardMaps, set[str]) -> ShardMaps
    """Return the maps of the databases that have one of the identities."""
    return {database: ranges for database, ranges in maps.items() if _identity(ranges) in identities}


def _identity(ranges):
    # type: (Json) -> str
    """Return NAME.CREATION_TIME of a database, which survives shard moves and splits, or "" if it has no range."""
    if not ranges:
        return ""
    shard, _nodes = next(iter(ranges.values()))
    return _identity_of_shard(shard)


def _identity_of_shard(shard):
    # type: (str) -> str
    return shard.split("/", 2)[-1]  # shards/BOUNDS/NAME.CREATION_TIME


def _databases_with_differing_maps(maps_of_nodes):
    # type: (list[ShardMaps]) -> list[str]
    databases = set()  # type: set[str]
    for maps in maps_of_nodes:
        databases.update(maps)
    differing = []
    for database in sorted(databases):
        on_first_node = maps_of_nodes[0].get(database)
        if any(maps.get(database) != on_first_node for maps in maps_of_nodes):
            differing.append(database)
    return differing


def watch(observer, limit, interval, clock, sleep, is_continued=False):
    # type: (Observer, float, float, t.Callable[[], float], t.Callable[[float], t.Any], bool) -> Observation
    """Poll until all replicas are in sync or limit seconds have passed, and return the last observation."""
    start = clock()
    deadline = start + limit
    while True:
        poll_start = clock()
        observation = observer.observe()
        pause = interval
        if is_continued or clock() - start > EAGER_SECONDS:
            pause = max(interval, PAUSE_FACTOR * (clock() - poll_start))
        if observation.in_sync or clock() >= deadline:
            return observation
        observer.start(pair.shard_range.database for pair in observation.behind)
        remaining = deadline - clock()
        sleep(max(0.0, min(pause, remaining)))


def compare(params, connect, check_mode, clock, sleep):
    # type: (Json, t.Callable[[Json], t.Any], bool, t.Callable[[], float], t.Callable[[float], t.Any]) -> Json
    """Return the result of cloudant_sync."""
    start = clock()
    if not params["nodes"]:
        raise FleetError("No nodes are given", "the address of every member", "set nodes", reason="members")
    nodes = [_node(target, connect, clock, sleep) for target in member_targets(params)]
    begun_round = params.get("round") or {}
    pool = thread_pool(min(len(nodes), MAX_THREADS))
    try:
        observer = Observer(
            nodes, pool.map, params["node"], params["all_pairs"], params["databases"], begun_round.get("goals")
        )
        limit = _time_limit(params, check_mode)
        observation = watch(observer, limit, params["interval"], clock, sleep, is_continued=bool(begun_round))
    finally:
        pool.terminate()
    return dict(
        observation.describe(),
        changed=False,
        round={"goals": observer.goals, "misses_writes": observer.is_subject_in_maintenance},
        seconds=round(clock() - start, 1),
        requests=sum(node.client.requests for node in nodes),
    )


def _time_limit(params, check_mode):
    # type: (Json, bool) -> int
    """Return the seconds for which this call may poll. With 0, it polls once and triggers no sync."""
    if check_mode:
        return 0
    if params["limit"] is None:
        return min(params["wait"], params["stall_timeout"])
    return min(params["wait"], params["limit"])


def _node(target, connect, clock, sleep):
    # type: (Json, t.Callable[[Json], t.Any], t.Callable[[], float], t.Callable[[float], t.Any]) -> Node
    client = PatientClient(connect(target), clock, sleep)
    return Node(client, target["host"], target["port"], target["name"])
