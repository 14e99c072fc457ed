# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages and checks the shard spaces of InfluxDB 0.8.

A series goes to the first space whose regular expression matches its name, and the newest space comes first. If none
matches, the server creates a catch-all space "default", which then shadows all others.

Queries read a series from its first space only, and removing a space destroys its data. So without force, a change is
refused if it takes a series from a space that has shards, removes a space that has some, or lets some expire. The server
says which series an expression matches. It does not know those that are still in the shards of 0.7: see placement.py.
A change counts once the server shows it.

Findings are judged by the expressions (shard_regex.py), not by the series that exist. Some pairs cannot be compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import re
import time
from fractions import Fraction

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._text import plural
from ..._version_rules.influxdb import CHANGES_SHARD_SPACES, SHARD_SPACES
from .client import parse_version, require_legacy, segment
from .shard_regex import EVERYTHING, check_regex, parts_of, query_regex, relation, shape

Finding = t.Dict[str, t.Any]
Space = t.Dict[str, t.Any]  # with the module's field names
SpacesByDatabase = t.Dict[str, Space]

NAMES = (
    ("name", "name"),
    ("database", "database"),
    ("regex", "regex"),
    ("retention_policy", "retentionPolicy"),
    ("shard_duration", "shardDuration"),
    ("replication_factor", "replicationFactor"),
    ("split", "split"),
)
"""The module's field names and the server's."""
VALUES = tuple(name for name, _server_name in NAMES if name not in ("name", "database"))
"""The fields that can be set."""
DEFAULTS = {
    "retention_policy": "inf",
    "shard_duration": "7d",
    "replication_factor": 1,
    "split": 1,
}  # type: dict[str, t.Any]

FOREVER = ("", "inf")
"""The retention policies without a limit."""
DURATION = re.compile(r"^(?P<number>[0-9]+(?:\.[0-9]+)?)(?P<unit>u|ms|s|m|h|d|w|y)$")
MICROSECONDS = {
    "u": 1,
    "ms": 1000,
    "s": 1000000,
    "m": 60 * 1000000,
    "h": 3600 * 1000000,
    "d": 86400 * 1000000,
    "w": 7 * 86400 * 1000000,
    "y": 365 * 86400 * 1000000,
}

PAUSES = (0, 0.1, 0.4, 1.5, 3, 5)
"""Seconds before each attempt to read a change back."""

_FindingType = collections.namedtuple("_FindingType", ["kind", "severity", "template"])
"""In the template, {0} is the space that the finding is about, and {1} the other space, if there is one."""
UNREACHABLE = _FindingType(
    "unreachable",
    "error",
    "no series ever goes to {0}: {1} comes first and matches all that it matches. Create the less specific space first",
)
OVERLAP_FINDINGS = {
    "within": _FindingType(
        "overlap", "info", "series that match {1} go there instead of to {0}, because {1} comes first"
    ),
    "overlaps": _FindingType("overlap", "warning", "a series that both match goes to {1}, which comes before {0}"),
    "unknown": _FindingType("unknown", "info", "it is unknown whether {1} takes series from {0}, which comes after it"),
}
"""By the relation of an earlier space's expression to that of a later one."""


def duration(text, option):
    # type: (str, str) -> Fraction
    """Return an option's duration in microseconds. Reject values that the server reads as nanoseconds or crashes on."""
    match = DURATION.match(to_native(text))
    if match:
        number = Fraction(match.group("number"))
        if number > 0:
            return number * MICROSECONDS[match.group("unit")]

    expected = "a number above 0 and one of the units u, ms, s, m, h, d, w, y, such as 7d"
    if option == "retention_policy":
        expected += ", or inf"
    message = "{0} is {1!r}".format(option, to_native(text))
    raise FleetError(message, expected, "correct {0}".format(option), reason="duration")


def retention(text):
    # type: (str) -> t.Optional[Fraction]
    """Return a retention policy in microseconds, or None if it keeps data forever."""
    return None if text in FOREVER else duration(text, "retention_policy")


def shard_duration(text):
    # type: (str) -> Fraction
    """Return a shard duration in microseconds. An empty one is the server's default."""
    return duration(text or DEFAULTS["shard_duration"], "shard_duration")


def from_server(server_space):
    # type: (dict[str, t.Any]) -> Space
    return {name: server_space[server_name] for name, server_name in NAMES}


def to_server(space):
    # type: (Space) -> dict[str, t.Any]
    return {server_name: space[name] for name, server_name in NAMES}


def normalized(space):
    # type: (Space) -> tuple[t.Any, ...]
    """Return a key that is equal for spaces with equivalent values: 7d equals 168h, and cpu equals /cpu/."""
    return (
        parts_of(space["regex"]),
        _parsed_or_text(retention, space["retention_policy"]),
        _parsed_or_text(shard_duration, space["shard_duration"]),
        space["replication_factor"],
        space["split"],
    )


def _are_equivalent(space, other):
    # type: (t.Optional[Space], t.Optional[Space]) -> bool
    """Return whether two spaces have equivalent values, or neither exists."""
    if space is None or other is None:
        return space is None and other is None
    return normalized(space) == normalized(other)


def same_length(spaces):
    # type: (list[Space]) -> bool
    """Return whether the spaces have one shard duration. If not, queries across them miss shards."""
    durations = {_parsed_or_text(shard_duration, space["shard_duration"]) for space in spaces}
    return len(durations) <= 1


def shard_end(space, moment):
    # type: (Space, float) -> float
    """Return when the shard ends that a space creates for a Unix time, or that time if its duration is unparsable."""
    microseconds = _parsed_or_text(shard_duration, space["shard_duration"])
    if not isinstance(microseconds, Fraction):
        return moment
    seconds = float(microseconds) / MICROSECONDS["s"]
    return (moment // seconds + 1) * seconds


def _parsed_or_text(function, text):
    # type: (t.Callable[[str], t.Optional[Fraction]], str) -> t.Any
    """Parse a value, or return its text if the server stores one that is rejected here."""
    try:
        return function(text)
    except FleetError:
        return text


class ShardSpace(object):
    """A named shard space, managed identically in several databases."""

    def __init__(self, client, databases, name):
        # type: (t.Any, list[str], str) -> None
        for part in databases + [name]:
            segment(part)  # fails for a name that cannot be sent in a URL
        self._client = client
        self._databases = sorted({to_text(database) for database in databases})
        self._name = to_text(name)
        self._version = client.version()
        require_legacy(self._version, SHARD_SPACES.at)

    def present(self, values, check_mode, force=False):
        # type: (dict[str, t.Any], bool, bool) -> dict[str, t.Any]
        """Create or update the space. Omitted values stay unchanged, or get the server's defaults."""
        before = self._read_existing()
        after = {database: self._wanted(database, before.get(database), values) for database in self._databases}
        differing = [database for database in self._databases if after[database] != before.get(database)]
        if not differing:
            return dict(self._result(before, after), warnings=[])

        require_valid(self._client, [after[database] for database in differing])
        updated = [after[database] for database in differing if database in before]
        if updated:
            self._require_changeable()
        current = ordered(self._client.spaces())
        predicted = self._predict(current, after)
        may_expire = any(retention(space["retention_policy"]) is not None for space in updated)
        shards = []  # type: list[dict[str, t.Any]]
        if may_expire or not force:
            shards = self._client.shards()
        if not force:
            for database in differing:
                self._refuse_hiding(database, current, predicted, shards)
                _refuse_mixed_lengths(database, current, predicted)
        problems = findings(predicted, [to_native(database) for database in self._databases], None)
        warnings = _finding_warnings(problems, check_mode) + self._check_expiry(before, updated, shards, force)

        if not check_mode:
            for database in differing:
                if database in before:
                    self._client.change_space(database, to_server(after[database]))
                else:
                    self._client.create_space(database, to_server(after[database]))
            after = self._read_back(after)
        return dict(self._result(before, after), warnings=warnings)

    def absent(self, force, check_mode):
        # type: (bool, bool) -> dict[str, t.Any]
        """Remove the space. Without force, it must have no shards."""
        before = self._read_existing()
        if before:
            self._refuse_loss(before, force)
            if not check_mode:
                for database in before:
                    self._client.remove_space(database, self._name)
                self._read_back({})
        return self._result(before, {})

    def _read_existing(self):
        # type: () -> SpacesByDatabase
        """Return this space in those of the databases that have it."""
        namesakes = [from_server(space) for space in self._client.spaces() if space["name"] == self._name]
        return {space["database"]: space for space in namesakes if space["database"] in self._databases}

    def _wanted(self, database, existing, values):
        # type: (str, t.Optional[Space], dict[str, t.Any]) -> Space
        """Return the requested space, or the existing one if it is equivalent."""
        base = existing or dict(DEFAULTS, regex="")
        wanted = dict(base, name=self._name, database=database, **values)
        if existing and _are_equivalent(existing, wanted):
            return existing
        return wanted

    def _predict(self, current, wanted):
        # type: (list[Space], SpacesByDatabase) -> list[Space]
        """Return all spaces as they will be with the requested one, in evaluation order."""
        existing = []
        for space in current:
            if space["name"] == self._name and space["database"] in wanted:
                existing.append(wanted[space["database"]])
            else:
                existing.append(space)
        # A new space comes first.
        new = [space for space in wanted.values() if space not in existing]
        return new + existing

    def _result(self, before, after):
        # type: (SpacesByDatabase, SpacesByDatabase) -> dict[str, t.Any]
        return {
            "changed": before != after,
            "before": [before[database] for database in self._databases if database in before],
            "spaces": [after[database] for database in self._databases if database in after],
            "diff": {"before": before, "after": after},
        }

    def _read_back(self, wanted):
        # type: (SpacesByDatabase) -> SpacesByDatabase
        """Return the spaces once the server shows them as wanted. Fail if it does not."""
        # A follower applies a change some time after the leader has accepted it.
        for pause in PAUSES:
            time.sleep(pause)
            shown = self._read_existing()
            differing = [name for name in self._databases if not _are_equivalent(shown.get(name), wanted.get(name))]
            if not differing:
                return shown

        database = differing[0]
        template = "The server accepted the change of the shard space {0}, but shows {1}"
        raise FleetError(
            template.format(self._label(database), _describe(shown.get(database))),
            _describe(wanted.get(database)),
            "check the server's log, and whether another client changes its shard spaces",
            reason="no-effect",
        )

    def _label(self, *databases):
        # type: (str) -> str
        """Name this space in some databases, for a message."""
        return to_native(u"{0} of {1}".format(self._name, u", ".join(databases)))

    def _shards_in(self, databases):
        # type: (SpacesByDatabase) -> list[dict[str, t.Any]]
        """Return the shards of this space in some databases, as the server lists them."""
        shards = self._client.shards()
        return [shard for shard in shards if shard["spaceName"] == self._name and shard["database"] in databases]

    # Refusals

    def _check_expiry(self, before, spaces, shards, force):
        # type: (SpacesByDatabase, list[Space], list[dict[str, t.Any]], bool) -> list[str]
        """Refuse a retention policy that deletes shards which the present one keeps. With force, return a warning."""
        now = time.time()
        expired = []
        for space in spaces:
            for shard in of_database(shards, space["database"]):
                age = now - shard["endTime"]
                is_kept = not expires_within(before[space["database"]], age)
                if shard["spaceName"] == self._name and is_kept and expires_within(space, age):
                    expired.append(shard)
        if not expired:
            return []
        databases = sorted({shard["database"] for shard in expired})
        template = "With this retention_policy, the server deletes {0} of the shard space {1} within minutes"
        problem = template.format(plural(len(expired), "shard"), self._label(*databases))
        if not force:
            raise FleetError(
                problem, remedy="set force if that data is to be destroyed", reason="data", shards=len(expired)
            )
        return [problem]

    def _require_changeable(self):
        # type: () -> None
        if not CHANGES_SHARD_SPACES.applies_to(parse_version(self._version)):
            raise FleetError(
                "InfluxDB {0} cannot change the shard space {1}".format(self._version, to_native(self._name)),
                "0.8.2 or 0.8.3",
                "use 0.8.3; removing and recreating the space destroys its data",
                reason="release",
                version=self._version,
            )

    def _refuse_hiding(self, database, current, predicted, shards):
        # type: (str, list[Space], list[Space], list[dict[str, t.Any]]) -> None
        """Refuse to take series from a space with data. Queries read a series from its first space only."""
        with_data = {shard["spaceName"] for shard in of_database(shards, database)}
        old_spaces = of_database(current, database)
        new_spaces = of_database(predicted, database)
        has_same_expressions = [space["regex"] for space in old_spaces] == [space["regex"] for space in new_spaces]
        if has_same_expressions or not with_data:
            return

        # In this order, a series that is created between the two listings does not seem to lose its space.
        old_owners = space_of_series(self._client, database, old_spaces)
        new_owners = space_of_series(self._client, database, new_spaces)
        stored = [series for series, owner in old_owners.items() if owner in with_data]
        hidden = sorted(series for series in stored if new_owners.get(series) != old_owners[series])
        if hidden:
            owners = sorted({old_owners[series] for series in hidden})
            template = "The shard space {0} would hide the points of {1}, which are stored in the space {2}"
            raise FleetError(
                template.format(self._label(database), name_list(hidden), name_list(owners)),
                "that each existing series keeps its space, because the server moves no points",
                "correct name or regex; set force if queries need not return those points",
                reason="data",
            )

    def _refuse_loss(self, spaces, force):
        # type: (SpacesByDatabase, bool) -> None
        """Refuse to remove a space that has shards, unless force is set."""
        shards = self._shards_in(spaces)
        if shards and not force:
            databases = sorted({shard["database"] for shard in shards})
            raise FleetError(
                "The shard space {0} holds {1}".format(self._label(*databases), plural(len(shards), "shard")),
                "an empty space, because removal destroys its data",
                "set force if that data is to be destroyed",
                reason="data",
                shards=len(shards),
            )


def _refuse_mixed_lengths(database, current, predicted):
    # type: (str, list[Space], list[Space]) -> None
    """Refuse the change that first gives the spaces of a database different shard durations."""
    problems = _lengths_findings(database, predicted)
    if problems and not _lengths_findings(database, current):
        raise FleetError(
            "In the database {0}, {1}".format(to_native(database), problems[0]["text"]),
            "one shard duration for all spaces of a database",
            "correct shard_duration; set force if no query reads series of several spaces, or to change them one by one",
            reason="data",
        )


def _lengths_findings(database, spaces):
    # type: (str, list[Space]) -> list[Finding]
    return [finding for finding in findings(spaces, [to_native(database)], None) if finding["kind"] == "lengths"]


def _finding_warnings(predicted, check_mode):
    # type: (list[Finding], bool) -> list[str]
    """Return the sorted, distinct texts of the findings that are more than information."""
    warnings = set()
    for finding in predicted:
        if finding["severity"] == "info":
            continue
        # In check mode, the server does not show the catch-all of an earlier task.
        if check_mode and finding["kind"] == "no-catch-all":
            continue
        warnings.add("Shard spaces: " + finding["text"])
    return sorted(warnings)


def require_valid(client, spaces):
    # type: (t.Any, list[Space]) -> None
    """Reject values that the server would misread or reject with an unclear error. 0.7 can be asked too."""
    databases = client.databases()
    for space in spaces:
        _require_database(databases, space["database"])
        check_regex(space["regex"])
        retention(space["retention_policy"])
        shard_duration(space["shard_duration"])
        for name in ("replication_factor", "split"):
            if space[name] < 1:
                raise FleetError(
                    "{0} is {1}, which the server treats as 1".format(name, space[name]),
                    "1 or more",
                    "correct it",
                    reason=name.replace("_", "-"),
                )

    most_replicas = max(space["replication_factor"] for space in spaces) if spaces else 1
    if most_replicas == 1:
        return
    server_count = len(client.servers())
    if most_replicas > server_count:
        raise FleetError(
            "replication_factor is {0}, and the cluster has {1}".format(most_replicas, plural(server_count, "server")),
            "no more replicas than servers",
            "lower it, or bring the other servers into the cluster first",
            reason="replication-factor",
        )


def _describe(space):
    # type: (t.Optional[Space]) -> str
    return json.dumps(space, sort_keys=True) if space else "no such space"


def _require_database(databases, database):
    # type: (list[str], str) -> None
    if to_native(database) not in databases:
        raise FleetError(
            "There is no database {0}".format(to_native(database)),
            "a database of the server",
            "create it first, or correct database",
            reason="database",
        )


# Several spaces


def of_database(entries, database):
    # type: (list[dict[str, t.Any]], str) -> list[dict[str, t.Any]]
    """Return the spaces or shards of one database."""
    return [entry for entry in entries if to_text(entry["database"]) == to_text(database)]


def read_spaces(client, database, data_age):
    # type: (t.Any, t.Optional[str], t.Optional[str]) -> dict[str, t.Any]
    """Return the spaces of one database or of all, and their findings."""
    require_legacy(client.version(), SHARD_SPACES.at)
    databases = client.databases()
    if database is not None:
        _require_database(databases, database)
        databases = [database]
    spaces = [space for space in ordered(client.spaces()) if to_native(space["database"]) in databases]
    return {"changed": False, "spaces": spaces, "findings": findings(spaces, databases, data_age)}


def space_of_series(client, database, spaces):
    # type: (t.Any, str, list[dict[str, t.Any]]) -> dict[str, str]
    """Return {series: name of the first of the database's spaces that matches it}."""
    space_by_series = {}
    # An earlier space overwrites a later one.
    for space in reversed(spaces):
        for name in client.series(database, query_regex(space["regex"])):
            space_by_series[name] = space["name"]
    return space_by_series


def ordered(server_spaces):
    # type: (list[dict[str, t.Any]]) -> list[Space]
    """Return the spaces with the module's field names, sorted by database and then in evaluation order."""
    spaces = [from_server(space) for space in server_spaces]
    return sorted(spaces, key=lambda space: to_text(space["database"]))


def findings(spaces, databases, data_age):
    # type: (list[Space], list[str], t.Optional[str]) -> list[Finding]
    """Return the problems of the databases' spaces, which are in evaluation order. data_age: of the oldest data."""
    age = duration(data_age, "data_age") if data_age else None
    all_findings = []  # type: list[Finding]
    for database in databases:
        all_findings += _database_findings(database, of_database(spaces, database), age)
    return all_findings


def _database_findings(database, spaces, data_age):
    # type: (str, list[Space], t.Optional[Fraction]) -> list[Finding]
    problems = []  # type: list[Finding]
    for index, space in enumerate(spaces):
        problems += _shadowing_findings(spaces[:index], space)
        if data_age is not None and expires_within(space, data_age / MICROSECONDS["s"]):
            problems.append(_expiry_finding(space))

    if not any(shape(space["regex"]) == EVERYTHING for space in spaces):
        problems.append(_no_catch_all_finding(database, has_spaces=bool(spaces)))

    unreachable_names = [finding["space"] for finding in problems if finding["kind"] == UNREACHABLE.kind]
    reachable = [space for space in spaces if space["name"] not in unreachable_names]
    if not same_length(reachable):
        problems.append(_lengths_finding(reachable))
    return problems


def _shadowing_findings(earlier, space):
    # type: (list[Space], Space) -> list[Finding]
    """Report the first earlier space that shadows this one completely, or else each one that may do so in part."""
    overlaps = []
    for other in earlier:
        how = relation(other["regex"], space["regex"])
        if how in ("same", "covers"):
            return [_finding(UNREACHABLE, space, other)]
        if how in OVERLAP_FINDINGS:
            overlaps.append(_finding(OVERLAP_FINDINGS[how], space, other))
    return overlaps


def _finding(finding_type, space, other=None):
    # type: (_FindingType, Space, t.Optional[Space]) -> Finding
    """Return a finding about a space. other: the space that causes it."""
    labels = [_name_and_regex(space)]
    if other:
        labels.append(_name_and_regex(other))
    return {
        "kind": finding_type.kind,
        "severity": finding_type.severity,
        "database": space["database"],
        "space": space["name"],
        "by": other["name"] if other else None,
        "text": finding_type.template.format(*labels),
    }


def _name_and_regex(space):
    # type: (Space) -> str
    return "{0} ({1})".format(space["name"], space["regex"])


def expires_within(space, seconds):
    # type: (Space, t.Union[Fraction, float]) -> bool
    """Return whether a space keeps data for less than so many seconds. An unparsable retention does not."""
    kept = _parsed_or_text(retention, space["retention_policy"])
    return isinstance(kept, Fraction) and kept < seconds * MICROSECONDS["s"]


def _expiry_finding(space):
    # type: (Space) -> Finding
    # The double braces leave a placeholder for _finding().
    text = "{{0}} keeps data for {0}: older data is deleted minutes after its migration"
    return _finding(_FindingType("expires", "error", text.format(space["retention_policy"])), space)


def _lengths_finding(spaces):
    # type: (list[Space]) -> Finding
    """Return a finding about the last space, and the first one whose shard duration differs from it."""
    last = spaces[-1]
    other = next(space for space in spaces if not same_length([space, last]))
    last_length = last["shard_duration"] or DEFAULTS["shard_duration"]
    other_length = other["shard_duration"] or DEFAULTS["shard_duration"]
    # The double braces leave placeholders for _finding().
    text = "shards of {{0}} last {0}, those of {{1}} {1}: a time range query across both misses whole shards"
    return _finding(_FindingType("lengths", "warning", text.format(last_length, other_length)), last, other)


def _no_catch_all_finding(database, has_spaces):
    # type: (str, bool) -> Finding
    text = "the first series that no space matches makes the server create a space default (/.*/, inf, 7d)"
    if has_spaces:
        text += ", which comes before all others: create one for /.*/ first"
    return {
        "kind": "no-catch-all",
        "severity": "warning" if has_spaces else "info",
        "database": database,
        "space": None,
        "by": None,
        "text": text,
    }
