# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of how clients use a server. It holds names and numbers only, so it may leave the node.

A *usage* has:

    time, since   when it was read, and the beginning of the period that was asked for
    sources    what was read, and for which period
    gaps       why clients of today may be missing, such as a log that is off
    horizons   why clients of the earlier part of the period may be missing. See new_horizon()
    uses       the requests, summed up
    log        only if the log has queries that a trial can try: the pid, path and read_time for log_tail.of_process(),
               and the time of the first_query
    announced  the uses that the plan has named, because the change breaks them
    usual_failures   only before a change, if a counter shows a steady writer: the failures in a window of failures.py
    before_upgrade   only for a rollback: the time at which the upgrade ended, and the uses that its baseline has

A *use* has:

    endpoint   the product's name for a route or protocol, never the path that a client sent
    login      the product's name for the way to log in
    user, address, program, resource (a database or bucket)
    refusal    how the request failed, such as "HTTP 401". Empty if it succeeded
    writes     whether it stores data
    count      the number of requests
    first, last, pause   when it was seen, and its longest recent pause. These are None for a counter that was not
               watched, and the pause is None for only a few requests
    volume     only for a counter: a number that rises whenever a client is served
    counts_connections   only for a counter whose count is that of connections, each with any number of requests
    covers     only for a counter of several endpoints: their names
    is_partial   only for a refusal after which some of the data may be stored
    is_trait   only for a second entry of the same requests, whose endpoint is a row of the product's behavior table

An empty text is unknown. A usage has counts_writes if its counters show every successful write, whatever its gaps.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from .. import _annotations as t  # noqa: F401
from .._text import plural

IDENTITY = ("endpoint", "login", "user", "address", "program", "resource", "refusal")
FLAGS = ("is_partial", "is_trait")
MAX_USES = 500
"""With each multiple of this, further clients lose the next group of DROPPED_NAMES, so that they share uses."""
DROPPED_NAMES = (("address",), ("program",), ("user", "resource"))
UNKNOWN_LOGIN = "no user name"
"""The login of requests that may have had credentials that the log does not show, or none."""
MAX_NAME = 80
RECENT = 60
"""The number of active seconds from which a pause is taken."""
MAX_KEPT_SECONDS = 4 * RECENT
"""A use with more active seconds keeps only those that timing() needs: the first and the recent ones."""
PROGRAM_BY_RUNTIME = {"Go": "Telegraf", "Python": "aiohttp"}
"""InfluxDB 2 counts each request under a random word of an agent such as "Telegraf/1.30 Go/1.22" (findBestMatch)."""
UNITS = ((86400, "day"), (3600, "hour"), (60, "minute"))
UNSAFE = re.compile(r"[^\w .,:;/@+=()$#&!*'~-]", re.UNICODE)


def clean(text):
    # type: (t.Any) -> str
    """Return a name from a log without control characters, markup or templates."""
    shortened = to_text(text, errors="replace")[:MAX_NAME]
    return str(to_native(UNSAFE.sub("?", shortened)))


def new_use(count=0, writes=False, **names):
    # type: (int, bool, t.Any) -> dict[str, t.Any]
    """Return a use without times. names: those of IDENTITY that are known."""
    use = {name: clean(names.get(name, "")) for name in IDENTITY}  # type: dict[str, t.Any]
    return dict(use, count=count, writes=writes, first=None, last=None, pause=None)


def new_usage(uses=(), sources=(), gaps=(), horizons=()):
    # type: (t.Iterable[dict[str, t.Any]], t.Iterable[str], t.Iterable[str], t.Iterable[dict[str, t.Any]]) -> t.Any
    return {
        "time": time.time(),
        "uses": list(uses),
        "sources": list(sources),
        "gaps": list(gaps),
        "horizons": list(horizons),
    }


def new_horizon(when, cause, endpoints=(), read_time=None):
    # type: (float, str, t.Iterable[str], t.Optional[float]) -> dict[str, t.Any]
    """Return the record that no client was seen before a time.

    endpoints: those that it concerns, if not all.
    read_time: the seconds after which reading ended, if that is the cause.
    """
    return {"time": when, "cause": cause, "endpoints": sorted(endpoints), "read_time": read_time}


def is_served(use):
    # type: (dict[str, t.Any]) -> bool
    """Return whether the requests of a use did their work, or a part of it."""
    return bool(not use["refusal"] or use.get("is_partial"))


def served(usage):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the uses that work today, without traits."""
    return [use for use in usage["uses"] if is_served(use) and not use.get("is_trait")]


def identity(use):
    # type: (dict[str, t.Any]) -> tuple[str, ...]
    """Return the values that tell a use from all others, in the order of IDENTITY."""
    return tuple(use.get(name, "") for name in IDENTITY)


def is_counter(use):
    # type: (dict[str, t.Any]) -> bool
    return "volume" in use


def endpoints_of(use):
    # type: (dict[str, t.Any]) -> set[str]
    """Return the endpoints that a use stands for."""
    return set(use.get("covers") or [use["endpoint"]])


def is_same_program(use, other):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether two uses can be of one program, in any of its versions."""
    are_both_logged = use["address"] and other["address"]
    if are_both_logged:
        # A program is NAME/VERSION.
        return bool(use["program"].partition("/")[0] == other["program"].partition("/")[0])
    # A counter shortens the name, and calls a browser by its brand.
    shorter, longer = sorted((use["program"], other["program"]), key=len)
    if shorter in PROGRAM_BY_RUNTIME:
        names = [word.partition("/")[0] for word in longer.split()]
        return shorter in names or PROGRAM_BY_RUNTIME[shorter] in names
    return bool(shorter.lower() in longer.lower() or longer.startswith("Mozilla/"))


def timing(seconds, least=4):
    # type: (t.Iterable[float], int) -> dict[str, t.Optional[float]]
    """Return first, last and pause for the times at which a use was seen. least: how many a pause needs."""
    times = sorted(seconds)
    pause = None
    if len(times) >= least:
        recent = times[-RECENT:]
        pause = max(later - earlier for earlier, later in zip(recent, recent[1:]))
    return {"first": times[0], "last": times[-1], "pause": pause}


class Tally(object):
    """Sums up requests, in any order, to a bounded number of uses."""

    def __init__(self):
        # type: () -> None
        self._uses = {}  # type: dict[tuple[str, ...], dict[str, t.Any]]
        self._seconds = {}  # type: dict[tuple[str, ...], set[int]]
        self.gaps = []  # type: list[str]

    def add(self, when, writes=False, **names):
        # type: (float, bool, t.Any) -> None
        """Count a request. names: those of IDENTITY and FLAGS."""
        self.count(self.key_of(writes, **names), [int(when)])

    def key_of(self, writes=False, **names):
        # type: (bool, t.Any) -> tuple[str, ...]
        """Create a use unless it exists, and return its key. count() must then be called for it at least once."""
        for level, dropped in enumerate(DROPPED_NAMES, 1):
            if len(self._uses) >= level * MAX_USES and identity(names) not in self._uses:
                for name in dropped:
                    names[name] = ""
                if "user" in dropped:
                    self.gaps = ["there are too many different clients to keep their users and databases"]
        key = identity(names)
        if key not in self._uses:
            use = new_use(0, writes, **dict(zip(IDENTITY, key)))
            for flag in FLAGS:
                if names.get(flag):
                    use[flag] = True
            self._uses[key] = use
            self._seconds[key] = set()
        return key

    def count(self, key, seconds, requests=1):
        # type: (tuple[str, ...], t.Iterable[int], int) -> None
        """Add some requests to a use, with the seconds in which they were sent."""
        self._uses[key]["count"] += requests
        self._seconds[key].update(seconds)
        if len(self._seconds[key]) > MAX_KEPT_SECONDS:
            times = sorted(self._seconds[key])
            self._seconds[key] = set(times[:1] + times[-RECENT:])

    def absorb(self, other, **names):
        # type: (Tally, t.Any) -> None
        """Count the requests of another tally, with some names replaced."""
        if not self.gaps:
            self.gaps = other.gaps
        for other_key, use in other._uses.items():
            renamed = dict(use, **names)
            self.count(self.key_of(**renamed), other._seconds[other_key], use["count"])

    def uses(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the uses with their times, sorted by identity."""
        timed = [dict(use, **timing(self._seconds[key])) for key, use in self._uses.items()]
        return sorted(timed, key=identity)


def span(seconds):
    # type: (float) -> str
    """Return a rounded duration, such as "3 hours"."""
    for size, unit in UNITS:
        if seconds >= 2 * size:
            return str(plural(int(seconds // size), unit))
    return str(plural(int(max(0, seconds)), "second"))


def rounded_down(seconds):
    # type: (float) -> int
    """Return the duration that span() shows, in seconds."""
    for size, _unit in UNITS:
        if seconds >= 2 * size:
            return int(seconds // size) * size
    return int(seconds)


def client_name(use):
    # type: (dict[str, t.Any]) -> str
    """Return a text such as "Telegraf/1.30 at 10.0.0.7 as metrics"."""
    if not (use["program"] or use["address"] or use["user"]):
        return "an unidentified client"
    name = use["program"] or "a client"  # type: str
    if use["address"]:
        name += " at " + use["address"]
    if use["user"]:
        name += " as " + use["user"]
    return name


def listing(texts, limit=10):
    # type: (t.Iterable[str], int) -> str
    """Return some distinct texts in alphabetical order, and the number of the others."""
    # Texts with the same first word take turns with the others, so that a hundred agents do not hide one script.
    turns = collections.defaultdict(int)  # type: dict[str, int]
    by_turn = []
    for text in sorted(set(texts)):
        first_word = text.partition(" ")[0]
        turns[first_word] += 1
        by_turn.append((turns[first_word], text))
    chosen = [text for _turn, text in sorted(by_turn)[:limit]]
    shown = ", ".join(sorted(chosen))
    if len(by_turn) > limit:
        return "{0} and {1} more".format(shown, len(by_turn) - limit)
    return shown


def client_listing(uses):
    # type: (t.Iterable[dict[str, t.Any]]) -> str
    """Return a text such as "Grafana/10 (/query), curl/8 (/query, /write)", which has each client once."""
    return listing(_with_endpoints(name, own_uses) for name, own_uses in _by_client(uses).items())


def counted_listing(uses):
    # type: (t.Iterable[dict[str, t.Any]]) -> str
    """Return a client_listing() in which one client stands for all with its program and endpoints."""
    uses_by_client = _by_client(uses)
    names_by_kind = collections.defaultdict(list)
    for name, own_uses in sorted(uses_by_client.items()):
        endpoints = frozenset(use["endpoint"] for use in own_uses)
        names_by_kind[own_uses[0]["program"], endpoints].append(name)
    texts = []
    for names in names_by_kind.values():
        clients = " and ".join(names)
        if len(names) > 2:
            clients = "{0} and {1} more like it".format(names[0], len(names) - 1)
        texts.append(_with_endpoints(clients, uses_by_client[names[0]]))
    return listing(texts)


def _by_client(uses):
    # type: (t.Iterable[dict[str, t.Any]]) -> dict[str, list[dict[str, t.Any]]]
    uses_by_client = collections.defaultdict(list)
    for use in uses:
        uses_by_client[client_name(use)].append(use)
    return uses_by_client


def _with_endpoints(clients, uses):
    # type: (str, t.Iterable[dict[str, t.Any]]) -> str
    endpoints = [use["endpoint"] for use in uses]
    return "{0} ({1})".format(clients, listing(endpoints, limit=3))
