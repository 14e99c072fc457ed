# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What follows from a restore, beyond the loss of the newer data. Nothing is said where nothing applies.

In a remedy or a step, each line after the first is a command.
"""

from __future__ import annotations

from ..._records import Finding
from . import couchdb_peers, files, outlook
from .scope import Restore


def expected(node: Restore) -> list[Finding]:
    """Return a blocker for each consequence. This changes nothing."""
    findings: list[Finding] = []
    findings += outlook.expected(node)
    if not node.wants_drill:
        findings += couchdb_peers.expected(node)
    findings += files.expected(node.found)
    return findings


def check_resumed(node: Restore) -> None:
    """In place of expected(), for a run that only resumes or confirms an earlier one. Raises FleetError."""
    outlook.check_resumed(node)


def follow_up(node: Restore) -> list[str]:
    """Do what fleet_restore_keep asks of the serving node, and return the steps that are left to the operator.

    This is repeated for a node that an earlier run has restored, but not in a dry run. Work sets node.entered.
    """
    steps: list[str] = []
    steps += outlook.follow_up(node)
    steps += files.follow_up(node.found)
    if node.server.get("has_search"):
        steps.append(
            "Restart Clouseau or Nouveau, unless this run says that it did. Search indexes outside the data"
            " directories still have the newer data: stop the service, clear its index directory, and start it."
        )
    if not node.wants_drill:
        steps += couchdb_peers.follow_up(node)
    return steps
