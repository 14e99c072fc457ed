# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects what the checks of a trial have shown: what holds, what differs and what is unknown."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ..._evidence import not_checked, unknown


class Outcome(object):
    """passed: a few words for each check that holds. findings: those of all other checks."""

    def __init__(self):
        # type: () -> None
        self.passed = []  # type: list[str]
        self.findings = []  # type: list[dict[str, str]]

    def holds(self, subject):
        # type: (str) -> None
        """Record a check that has passed."""
        self.passed.append(subject)

    def differs(self, id_, message, remedy):
        # type: (str, str, str) -> None
        """Add a blocker that the operator can accept."""
        self._add({"id": id_, "severity": "blocker", "message": to_native(message), "remedy": _or_accept(remedy, id_)})

    def unknown(self, id_, question, cause, remedy):
        # type: (str, str, str, str) -> None
        """Add a blocker for a check that has no evidence, where this change can cause the harm in question."""
        self._add(unknown(id_, to_native(question), to_native(cause), _or_accept(remedy, id_)))

    def not_checked(self, question, cause):
        # type: (str, str) -> None
        """Record a check that has no evidence. This blocks nothing."""
        self._add(not_checked(to_native(question), to_native(cause)))

    def _add(self, finding):
        # type: (dict[str, str]) -> None
        if finding not in self.findings:  # a start may be repeated
            self.findings.append(finding)


def _or_accept(remedy, id_):
    # type: (str, str) -> str
    return "{0}; or add {1} to fleet_accept".format(remedy, id_)
