# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manages and checks the shard spaces of InfluxDB 0.8.

A series goes to the first space whose regular expression matches its name, and the newest space comes first. If none matches, the
server creates a catch-all space "default", which then shadows all others.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import time
from fractions import Fraction

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError
from ..._text import plural
from .client import CHANGES_SPACES, HAS_SPACES, parse_version, require_legacy, segment
from .shard_regex import EVERYTHING, check_regex, parts_of, relation, shape

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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
VALUES = tuple(name for name, _server in NAMES[2:])
DEFAULTS = {
    "retention_policy": "inf",
    "shard_duration": "7d",
    "replication_factor": 1,
    "split": 1,
}  # type: Dict[str, Any]

DURATION = re.compile(r"^([0-9]+(?:\.[0-9]+)?)(u|ms|s|m|h|d|w|y)$")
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


def duration(text, option):
    # type: (str, str) -> Fraction
    """Return a duration in microseconds. Reject values that the server reads as nanoseconds or crashes on."""
    found = DURATION.match(to_native(text))
    if not found or not Fraction(found.group(1)):
        raise FleetError(
            "{0} is {1!r}".format(option, to_native(text)),
            "a number above 0 and one of the units u, ms, s, m, h, d, w, y, such as 7d"
            + ", or inf" * (option == "retention_policy"),
            "correct {0}".format(option),
            reason="duration",
        )
    return Fraction(found.group(1)) * MICROSECONDS[found.group(2)]


def retention(text):
    # type: (str) -> Optional[Fraction]
    return None if text in ("", "inf") else duration(text, "retention_policy")


def shard_duration(text):
    # type: (str) -> Fraction
    return duration(text or DEFAULTS["shard_duration"], "shard_duration")


def from_server(found):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {name: found[server] for name, server in NAMES}


def to_server(space):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {server: space[name] for name, server in NAMES}


def normalized(space):
    # type: (Dict[str, Any]) -> Tuple[Any, ...]
    """Normalize a space for comparison: 7d equals 168h, and cpu equals /cpu/."""
    return (
        parts_of(space["regex"]),
        _parsed_or_text(retention, space["retention_policy"]),
        _parsed_or_text(shard_duration, space["shard_duration"]),
        space["replication_factor"],
        space["split"],
    )


def same_length(spaces):
    # type: (List[Dict[str, Any]]) -> bool
    """Return whether the spaces have one shard duration. If not, queries across them miss shards."""
    return len({_parsed_or_text(shard_duration, space["shard_duration"]) for space in spaces}) < 2


def _parsed_or_text(function, text):
    # type: (Callable[[str], Optional[Fraction]], str) -> Any
    """Parse a value, or return its text if the server stores one that is rejected here."""
    try:
        return function(text)
    except FleetError:
        return text


class ShardSpace(object):
    """A named shard space, managed identically in several databases."""

    def __init__(self, client, databases, name):
        # type: (Any, List[str], str) -> None
        for part in databases + [name]:
            segment(part)
        self._client = client
        self._databases = sorted({to_text(database) for database in databases})
        self._name = to_text(name)
        self._version = client.version()
        require_legacy(self._version, HAS_SPACES)

    def present(self, values, check_mode, force=False):
        # type: (Dict[str, Any], bool, bool) -> Dict[str, Any]
        """Create or update the space. Omitted values stay unchanged, or get the server's defaults."""
        before = self._find()
        after = {database: self._wanted(database, before.get(database), values) for database in self._databases}
        differing = [database for database in self._databases if after[database] is not before.get(database)]
        if differing:
            require_valid(self._client, [after[database] for database in differing])
        if any(database in before for database in differing):
            self._refuse_change()
        found = self._findings(after) if differing else []
        if not force:
            self._refuse_hiding(found)
        warnings = self._expiring([after[database] for database in differing if database in before])
        words = "The shard space {0} hides the existing points that it matches in the space {1}"
        shadowed = [] if force else self._shadowed(found, "overlap", "unknown")
        warnings += [words.format(self._of(database), to_native(name)) for database, name in shadowed]
        if differing and not check_mode:
            for database in differing:
                send = self._client.change_space if database in before else self._client.create_space
                send(database, to_server(after[database]))
            after = self._seen(after)
        # In check mode, the server does not show the catch-all of an earlier task.
        serious = [
            one for one in found if one["severity"] != "info" and not (check_mode and one["kind"] == "no-catch-all")
        ]
        return dict(
            self._result(before, after), warnings=warnings + sorted({"Shard spaces: " + one["text"] for one in serious})
        )

    def _expiring(self, spaces):
        # type: (List[Dict[str, Any]]) -> List[str]
        """Warn of the existing shards that the server deletes under the new retention policies."""
        kept = {space["database"]: retention(space["retention_policy"]) for space in spaces}
        limits = {database: time.time() - float(age) / MICROSECONDS["s"] for database, age in kept.items() if age}
        shards = [one for one in self._client.shards() if one["spaceName"] == self._name] if limits else []
        old = [one for one in shards if one["endTime"] < limits.get(one["database"], one["endTime"])]
        words = "With this retention_policy, the server deletes {0} of the shard space {1} within minutes"
        return (
            [words.format(plural(len(old), "shard"), self._of(*sorted({one["database"] for one in old})))]
            if old
            else []
        )

    def _findings(self, after):
        # type: (Dict[str, Dict[str, Any]]) -> List[Dict[str, Any]]
        """Judge the requested space among the existing ones."""
        shown = [
            after.get(one["database"], one) if one["name"] == self._name else one
            for one in ordered(self._client.spaces())
        ]
        spaces = [space for space in after.values() if space not in shown] + shown
        return findings(spaces, [to_native(database) for database in self._databases], None)

    def absent(self, force, check_mode):
        # type: (bool, bool) -> Dict[str, Any]
        before = self._find()
        if before:
            self._refuse_loss(before, force)
        if before and not check_mode:
            for database in before:
                self._client.remove_space(database, self._name)
            self._seen({})
        return self._result(before, {})

    def _wanted(self, database, before, values):
        # type: (str, Optional[Dict[str, Any]], Dict[str, Any]) -> Dict[str, Any]
        """Return the requested space, or the existing one if it is equivalent."""
        wanted = dict(before or dict(DEFAULTS, regex=""), name=self._name, database=database, **values)
        return before if before and normalized(before) == normalized(wanted) else wanted

    def _find(self):
        # type: () -> Dict[str, Dict[str, Any]]
        """Return the existing spaces by database."""
        present = [from_server(one) for one in self._client.spaces() if one["name"] == self._name]
        return {space["database"]: space for space in present if space["database"] in self._databases}

    def _result(self, before, after):
        # type: (Dict[str, Dict[str, Any]], Dict[str, Dict[str, Any]]) -> Dict[str, Any]
        return {
            "changed": before != after,
            "before": [before[database] for database in self._databases if database in before],
            "spaces": [after[database] for database in self._databases if database in after],
            "diff": {"before": before, "after": after},
        }

    def _seen(self, wanted):
        # type: (Dict[str, Dict[str, Any]]) -> Dict[str, Dict[str, Any]]
        """Read the spaces back after a change. A follower applies it some time after the leader has accepted it."""
        for pause in PAUSES:
            time.sleep(pause)
            found = self._find()
            pairs = [(database, found.get(database), wanted.get(database)) for database in self._databases]
            wrong = [one for one in pairs if (one[1] and normalized(one[1])) != (one[2] and normalized(one[2]))]
            if not wrong:
                return found
        database, present, expected = wrong[0]
        raise FleetError(
            "The server accepted the change of the shard space {0}, but shows {1}".format(
                self._of(database), _shown(present)
            ),
            _shown(expected),
            "check the server's log, and whether another client changes its shard spaces",
            reason="no-effect",
        )

    def _of(self, *databases):
        # type: (str) -> str
        return to_native(u"{0} of {1}".format(self._name, u", ".join(databases)))

    # Refusals

    def _refuse_change(self):
        # type: () -> None
        if parse_version(self._version) < CHANGES_SPACES:
            raise FleetError(
                "InfluxDB {0} cannot change the shard space {1}".format(self._version, to_native(self._name)),
                "0.8.2 or 0.8.3",
                "use 0.8.3; removing and recreating the space destroys its data",
                reason="release",
                version=self._version,
            )

    def _shadowed(self, found, *kinds):
        # type: (List[Dict[str, Any]], str) -> List[Tuple[str, str]]
        """Return database and name of the spaces with data that this one comes before. Queries read a series from its first space only."""
        hidden = {(one["database"], one["space"]) for one in found if one["kind"] in kinds and one["by"] == self._name}
        return sorted(
            hidden & {(one["database"], one["spaceName"]) for one in (self._client.shards() if hidden else ())}
        )

    def _refuse_hiding(self, found):
        # type: (List[Dict[str, Any]]) -> None
        holding = self._shadowed(found, "unreachable")
        if holding:
            raise FleetError(
                "The shard space {0} would hide all data of the space {1}".format(
                    self._of(holding[0][0]), to_native(holding[0][1])
                ),
                remedy="check name and regex; force accepts it",
                reason="data",
            )

    def _refuse_loss(self, spaces, force):
        # type: (Dict[str, Dict[str, Any]], bool) -> None
        holding = [
            one["database"]
            for one in self._client.shards()
            if one["spaceName"] == self._name and one["database"] in spaces
        ]
        if holding and not force:
            shards = len(holding)
            raise FleetError(
                "The shard space {0} holds {1}".format(self._of(*sorted(set(holding))), plural(shards, "shard")),
                "an empty space, because removal destroys its data",
                "set force if that data is to be destroyed",
                reason="data",
                shards=shards,
            )


def require_valid(client, spaces):
    # type: (Any, List[Dict[str, Any]]) -> None
    """Reject values that the server would misread or reject with an unclear error. 0.7 can be asked too."""
    present = client.databases()
    for space in spaces:
        _refuse_unknown(present, space["database"])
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
    wanted = max([1] + [space["replication_factor"] for space in spaces])
    servers = len(client.servers()) if wanted > 1 else 1
    if wanted > servers:
        raise FleetError(
            "replication_factor is {0}, and the cluster has {1}".format(wanted, plural(servers, "server")),
            "no more replicas than servers",
            "lower it, or bring the other servers into the cluster first",
            reason="replication-factor",
        )


def _shown(space):
    # type: (Optional[Dict[str, Any]]) -> str
    return json.dumps(space, sort_keys=True) if space else "no such space"


def _refuse_unknown(databases, database):
    # type: (List[str], str) -> None
    if to_native(database) not in databases:
        raise FleetError(
            "There is no database {0}".format(to_native(database)),
            "a database of the server",
            "create it first, or correct database",
            reason="database",
        )


# Several spaces


def read_spaces(client, database, data_age):
    # type: (Any, Optional[str], Optional[str]) -> Dict[str, Any]
    """Return the spaces of one database or of all, and their findings."""
    require_legacy(client.version(), HAS_SPACES)
    databases = client.databases()
    if database is not None:
        _refuse_unknown(databases, database)
        databases = [database]
    spaces = [space for space in ordered(client.spaces()) if to_native(space["database"]) in databases]
    return {"changed": False, "spaces": spaces, "findings": findings(spaces, databases, data_age)}


def ordered(found):
    # type: (List[Dict[str, Any]]) -> List[Dict[str, Any]]
    """Return the spaces with the module's field names, sorted by database and then in evaluation order."""
    return sorted((from_server(one) for one in found), key=lambda space: to_text(space["database"]))


def findings(spaces, databases, data_age):
    # type: (List[Dict[str, Any]], List[str], Optional[str]) -> List[Dict[str, Any]]
    """Return the problems of the databases' spaces. data_age: the age of the oldest data."""
    age = duration(data_age, "data_age") if data_age else None
    result = []  # type: List[Dict[str, Any]]
    for database in databases:
        mine = [space for space in spaces if to_native(space["database"]) == database]
        found = [
            one for place, space in enumerate(mine) for one in _shadowing(mine[:place], space) + _expiry(space, age)
        ]
        unreached = [one["space"] for one in found if one["kind"] == "unreachable"]
        result += (
            found + _catch_all(database, mine) + _lengths([space for space in mine if space["name"] not in unreached])
        )
    return result


def _shadowing(earlier, space):
    # type: (List[Dict[str, Any]], Dict[str, Any]) -> List[Dict[str, Any]]
    """Report the earlier spaces that shadow this one, up to the first that shadows it completely."""
    result = []
    for other in earlier:
        found = relation(other["regex"], space["regex"])
        if found in ("same", "covers"):
            return [
                _finding(
                    "unreachable",
                    "error",
                    space,
                    other,
                    "no series ever goes to {0}: {1} comes first and matches all that it matches. Create the less specific space first",
                )
            ]
        if found in OVERLAP_FINDINGS:
            kind, severity, words = OVERLAP_FINDINGS[found]
            result.append(_finding(kind, severity, space, other, words))
    return result


OVERLAP_FINDINGS = {
    "within": ("overlap", "info", "series that match {1} go there instead of to {0}, because {1} comes first"),
    "overlaps": ("overlap", "warning", "a series that both match goes to {1}, which comes before {0}"),
    "unknown": ("unknown", "info", "it is unknown whether {1} takes series from {0}, which comes after it"),
}


def _finding(kind, severity, space, other, words):
    # type: (str, str, Dict[str, Any], Optional[Dict[str, Any]], str) -> Dict[str, Any]
    return {
        "kind": kind,
        "severity": severity,
        "database": space["database"],
        "space": space["name"],
        "by": other and other["name"],
        "text": words.format(*("{0} ({1})".format(one["name"], one["regex"]) for one in (space, other) if one)),
    }


def _expiry(space, age):
    # type: (Dict[str, Any], Optional[Fraction]) -> List[Dict[str, Any]]
    kept = _parsed_or_text(retention, space["retention_policy"])
    if age is None or not isinstance(kept, Fraction) or kept >= age:
        return []
    words = "{{0}} keeps data for {0}: older data is deleted minutes after its migration".format(
        space["retention_policy"]
    )
    return [_finding("expires", "error", space, None, words)]


def _lengths(spaces):
    # type: (List[Dict[str, Any]]) -> List[Dict[str, Any]]
    if same_length(spaces):
        return []
    other = next(space for space in spaces if not same_length([space, spaces[-1]]))
    words = "shards of {{0}} last {0}, those of {{1}} {1}: a time range query across both misses whole shards"
    lengths = [space["shard_duration"] or DEFAULTS["shard_duration"] for space in (spaces[-1], other)]
    return [_finding("lengths", "warning", spaces[-1], other, words.format(*lengths))]


def _catch_all(database, spaces):
    # type: (str, List[Dict[str, Any]]) -> List[Dict[str, Any]]
    if any(shape(space["regex"]) == EVERYTHING for space in spaces):
        return []
    words = "the first series that no space matches makes the server create a space default (/.*/, inf, 7d)"
    return [
        {
            "kind": "no-catch-all",
            "severity": "warning" if spaces else "info",
            "database": database,
            "space": None,
            "by": None,
            "text": words + (", which comes before all others: create one for /.*/ first" if spaces else ""),
        }
    ]
