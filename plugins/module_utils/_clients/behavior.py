# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The form of a product's table of requests that two versions both take, and treat differently.

The node marks the logged requests that have a row's Sign, whatever the change. The controller picks the rows of the
planned change, and names those clients. A row without a sign cannot be seen in any log, and the plan says so.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t  # noqa: F401

Call = collections.namedtuple("Call", ["endpoint", "method", "status", "user", "parameter", "statements", "has_form"])
"""A logged request that was served, at least in part.

parameter: a function that returns a value by name, or "". statements: those of its query, normalized.
has_form: whether the log would show the parameters in its body.
"""
RECURRING = "recurring"
"""In place of a severity: a blocker if a program keeps sending the requests, a warning if they may have been typed."""


class Sign(object):
    """What the log shows of the affected requests. Each condition that is given must hold.

    statement: a pattern for the start of any statement. parameters: patterns for whole values.
    fields: values that fields of the Call must have.
    """

    def __init__(self, statement="", parameters=None, **fields):
        # type: (str, t.Optional[dict[str, str]], t.Any) -> None
        self._statement = statement
        self._parameters = parameters or {}
        self._fields = fields

    def matches(self, call):
        # type: (Call) -> bool
        """Return whether a request meets every condition."""
        for name, value in self._fields.items():
            if getattr(call, name) != value:
                return False
        if self._statement and not any(re.match(self._statement, statement) for statement in call.statements):
            return False
        for name, pattern in self._parameters.items():
            if not re.match("(?:{0})$".format(pattern), call.parameter(name)):
                return False
        return True


class AnyOf(object):
    """The sign of requests that have any of several."""

    def __init__(self, *signs):
        # type: (Sign) -> None
        self._signs = signs

    def matches(self, call):
        # type: (Call) -> bool
        return any(sign.matches(call) for sign in self._signs)


class Across(object):
    """The upgrades from a version before a boundary to one from it on.

    since: the first source that has the old behavior. until: the first target that lacks the new one again.
    target: the first target that has the new behavior, if versions from the boundary up to it lack it.
    """

    def __init__(self, boundary, since=(), until=(), target=()):
        # type: (t.Sequence[int], t.Sequence[int], t.Sequence[int], t.Sequence[int]) -> None
        self._boundary = tuple(boundary)
        self._since = tuple(since)
        self._until = tuple(until)
        self._first_target = tuple(target or boundary)

    def includes(self, source, target):
        # type: (t.Sequence[int], t.Sequence[int]) -> bool
        """Return whether the source has the old behavior, and the target the new one."""
        if self._until and tuple(target) >= self._until:
            return False
        has_old_behavior = self._since <= tuple(source) < self._boundary
        return has_old_behavior and tuple(target) >= self._first_target


class BackAcross(Across):
    """The rollbacks of those upgrades."""

    def includes(self, source, target):
        # type: (t.Sequence[int], t.Sequence[int]) -> bool
        return super(BackAcross, self).includes(source=target, target=source)


class Row(object):
    """One effect of some changes on the requests to some endpoints. Stored usages have the name.

    finding, severity, effect, remedy: for the plan. effect follows the target's version, as in "2.9.1 drops ...".
    is_harmful: for a row without a sign, whether it can lose data or widen access, and no other check looks for that.
    only_with: a condition on the server or the client's database, which the product defines.
    spares: the programs that are known to work either way.
    """

    def __init__(
        self,
        name,  # type: str
        endpoints,  # type: t.Sequence[str]
        effect,  # type: str
        remedy,  # type: str
        changes,  # type: t.Sequence[Across]
        sign=None,  # type: t.Union[Sign, AnyOf, None]
        finding="clients-behavior",  # type: str
        severity="warning",  # type: str
        only_with="",  # type: str
        is_harmful=False,  # type: bool
        spares=(),  # type: t.Sequence[str]
    ):
        # type: (...) -> None
        self.name = name
        self.endpoints = endpoints
        self.effect = effect
        self.remedy = remedy
        self._changes = changes
        self.sign = sign
        self.is_harmful = is_harmful
        self.finding = finding
        self.severity = severity
        self.only_with = only_with
        self.spares = spares

    def applies(self, source, target):
        # type: (t.Sequence[int], t.Sequence[int]) -> bool
        """Return whether a change between two versions has the effect."""
        return any(change.includes(source, target) for change in self._changes)


def traits_of(rows, call):
    # type: (t.Iterable[Row], Call) -> list[str]
    """Return the names of the rows whose sign a request has."""
    names = []
    for row in rows:
        if row.sign and call.endpoint in row.endpoints and row.sign.matches(call):
            names.append(row.name)
    return names
