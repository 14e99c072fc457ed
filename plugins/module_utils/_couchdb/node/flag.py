# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and set the maintenance flag, over HTTP or with CAST."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..._errors import FleetError
from .node import KEY, SECTIONS, read_flags

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VALUES = {"enabled": "true", "disabled": "false", "nolb": "nolb"}
"""What the key holds in each state. CouchDB counts every other value as disabled."""

CAST_REPLIES = {"The node is IN maintenance mode.": "IN", "The node is OUT of maintenance mode.": "OUT"}
CAST_OPTIONS = {"IN": "--true", "OUT": "--false"}

Method = collections.namedtuple("Method", ["section", "predicted", "apply", "restore"])
"""A method to set a state. section is None for CAST, and predicted is the resulting flag."""


class HttpFlag(object):
    """The key maintenance_mode of a node, through itself or through a peer. section: couchdb, cloudant or auto."""

    def __init__(self, client, name, section):
        # type: (Any, str, str) -> None
        self._client = client
        self._name = name
        self._section = section
        self.persistent = True

    def read(self):
        # type: () -> Dict[str, Optional[str]]
        return read_flags(self._client, self._name)

    def ways(self, state, flag):
        # type: (str, Dict[str, Optional[str]]) -> List[Method]
        """Return a method for each section that lacks the value, starting with those that have the key."""
        sections = SECTIONS if self._section == "auto" else (self._section,)
        found_first = sorted(sections, key=lambda section: flag[section] is None)
        return [self._way(section, state, flag) for section in found_first if flag[section] != VALUES[state]]

    def _way(self, section, state, flag):
        # type: (str, str, Dict[str, Optional[str]]) -> Method
        predicted = dict(flag)
        predicted[section] = VALUES[state]
        return Method(
            section, predicted, lambda: self._set(section, VALUES[state]), lambda: self._set(section, flag[section])
        )

    def _set(self, section, value):
        # type: (str, Optional[str]) -> None
        """Fall back to memory if CouchDB cannot write its ini file, as when Puppet owns it."""
        try:
            self._client.set_config(self._name, section, KEY, value)
            self.persistent = True
        except FleetError as error:
            if error.facts.get("reason") != "server":
                raise
            self._client.set_config(self._name, section, KEY, value, persist=False)
            self.persistent = False


class CastFlag(object):
    """The flag as CAST reports it: IN or OUT."""

    persistent = True

    def __init__(self, path, run):
        # type: (str, Callable[[List[str]], Any]) -> None
        self._path = path
        self._run = run

    def read(self):
        # type: () -> Dict[str, Optional[str]]
        return {"cast": self._run_cast()}

    def ways(self, state, flag):
        # type: (str, Dict[str, Optional[str]]) -> List[Method]
        wanted = "IN" if state == "enabled" else "OUT"
        if flag["cast"] == wanted:
            return []
        restore = CAST_OPTIONS[flag["cast"] or "OUT"]
        return [
            Method(
                None, {"cast": wanted}, lambda: self._run_cast(CAST_OPTIONS[wanted]), lambda: self._run_cast(restore)
            )
        ]

    def _run_cast(self, *options):
        # type: (str) -> str
        argv = [self._path, "node", "maintenance"] + list(options)
        result = self._run(argv)
        replies = [CAST_REPLIES[line.strip()] for line in result.out.splitlines() if line.strip() in CAST_REPLIES]
        if result.rc != 0 or len(replies) != 1:
            raise FleetError(
                "{0} exited with {1}: {2}".format(
                    " ".join(argv), result.rc, (result.err.strip() or result.out.strip() or "nothing")[-300:]
                ),
                " or ".join(sorted(CAST_REPLIES)),
                "run it by hand as root; check cast_path",
                reason="cast",
            )
        return replies[0]
