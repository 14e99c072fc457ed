# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and set the maintenance flag, over HTTP or with CAST, Cloudant Local's administration tool."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError
from .node import KEY, SECTIONS, read_flags

Flag = t.Dict[str, t.Optional[str]]

VALUES = {"enabled": "true", "disabled": "false", "nolb": "nolb"}
"""What the key holds in each state. CouchDB counts every other value as disabled."""

CAST_REPLIES = {"The node is IN maintenance mode.": "IN", "The node is OUT of maintenance mode.": "OUT"}
CAST_OPTIONS = {"IN": "--true", "OUT": "--false"}
QUOTED_CHARACTERS = 300
"""How much of the end of CAST's output an error quotes."""

Method = collections.namedtuple("Method", ["section", "predicted", "apply", "restore"])
"""One method to set a state.

section is None for CAST. predicted is the resulting flag. apply() sets it, and restore() sets the former value.
"""


class HttpFlag(object):
    """The key maintenance_mode of a node, through itself or through a peer. section: couchdb, cloudant or auto."""

    def __init__(self, client, name, section):
        # type: (t.Any, str, str) -> None
        self._client = client
        self._name = name
        self._section = section
        self.is_persistent = True

    def read(self):
        # type: () -> Flag
        return read_flags(self._client, self._name)

    def methods(self, state, flag):
        # type: (str, Flag) -> list[Method]
        """Return a method for each section that lacks the state's value, starting with those that have the key."""
        sections = SECTIONS if self._section == "auto" else (self._section,)
        with_key = [section for section in sections if flag[section] is not None]
        without_key = [section for section in sections if flag[section] is None]
        value = VALUES[state]
        return [self._method(section, value, flag) for section in with_key + without_key if flag[section] != value]

    def _method(self, section, value, flag):
        # type: (str, str, Flag) -> Method
        predicted = dict(flag)
        predicted[section] = value
        return Method(
            section=section,
            predicted=predicted,
            apply=lambda: self._set(section, value),
            restore=lambda: self._set(section, flag[section]),
        )

    def _set(self, section, value):
        # type: (str, t.Optional[str]) -> None
        """Set the key, or remove it with None: in the ini file if possible, and otherwise only in memory."""
        try:
            self._client.set_config(self._name, section, KEY, value)
            self.is_persistent = True
        except FleetError as error:
            if error.facts.get("reason") != "server":
                raise
            # CouchDB cannot write its ini file, as when Puppet owns it.
            self._client.set_config(self._name, section, KEY, value, persist=False)
            self.is_persistent = False


class CastFlag(object):
    """The flag as CAST reports it: IN or OUT."""

    is_persistent = True

    def __init__(self, path, run):
        # type: (str, t.Callable[[list[str]], t.Any]) -> None
        self._path = path
        self._run = run

    def read(self):
        # type: () -> Flag
        return {"cast": self._run_cast()}

    def methods(self, state, flag):
        # type: (str, Flag) -> list[Method]
        """Return CAST's only method, or none if it already reports the state."""
        wanted = "IN" if state == "enabled" else "OUT"
        if flag["cast"] == wanted:
            return []
        restoring_option = CAST_OPTIONS[flag["cast"] or "OUT"]
        method = Method(
            section=None,
            predicted={"cast": wanted},
            apply=lambda: self._run_cast(CAST_OPTIONS[wanted]),
            restore=lambda: self._run_cast(restoring_option),
        )
        return [method]

    def _run_cast(self, *options):
        # type: (str) -> str
        """Run "cast node maintenance", and return IN or OUT. Fail unless it succeeds with exactly one known reply."""
        argv = [self._path, "node", "maintenance"] + list(options)
        result = self._run(argv)
        lines = [line.strip() for line in result.out.splitlines()]
        replies = [CAST_REPLIES[line] for line in lines if line in CAST_REPLIES]
        if result.rc == 0 and len(replies) == 1:
            return replies[0]
        output = result.err.strip() or result.out.strip()
        raise FleetError(
            "{0} exited with {1}: {2}".format(" ".join(argv), result.rc, output[-QUOTED_CHARACTERS:] or "nothing"),
            " or ".join(sorted(CAST_REPLIES)),
            "run it by hand as root; check cast_path",
            reason="cast",
        )
