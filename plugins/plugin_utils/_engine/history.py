# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a node's journal says about the attempts of earlier runs to upgrade it.

Releases before 0.5.0 recorded only an attempt's versions, and neither the id of its change nor its package.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field

from ...module_utils._errors import FleetError
from ...module_utils._host.journal import NAME, is_about
from .._records import Facts
from .._records.node import Change
from .._records.packages import PlanPackage
from .._stored_wording import versions_in
from .._versions import revisions_of, same

_RELEVANT = '"event": "started", "phase": "(backup|upgrade|rollback)"|"status": "(failed|ok)"'
CLOCK = re.compile(r"^clock=(\d+)", re.MULTILINE)
"""The last line of the output, unless the journal cannot be read."""


@dataclass
class Attempt:
    """One run's attempt. Unknown fields are empty."""

    run_id: str
    source: str = ""
    target: str = ""
    change: str = ""
    package: str = ""  # its SHA-256, or the image
    has_installed: bool = False  # it entered the phase upgrade
    precedes_rollback: bool = False
    failed_phase: str = ""
    error: str = ""
    first_age: float = 0  # the seconds since its first entry, by the node's own clock
    last_age: float = 0  # the same for its last entry
    verified_by: list[str] = field(default_factory=list)  # later runs that have finished its verification

    @property
    def stands(self) -> bool:
        """Whether it has neither failed nor been rolled back. It may have been interrupted."""
        return not self.failed_phase and not self.precedes_rollback


def query(state_dir: str) -> str:
    """Return the command that prints the relevant entries. A module would cost ten times as much."""
    path = shlex.quote(f"{state_dir}/{NAME}")
    return f"(test ! -e {path} || sed -rn '/{_RELEVANT}/p' {path}) && date +clock=%s"


def read_attempts(output: str, product: str = "") -> list[Attempt]:
    """Parse the output of query() for a product, oldest first. Raises FleetError if it is incomplete."""
    clock = CLOCK.search(output)
    if not clock:
        raise FleetError(f"{NAME} in the state directory cannot be read")
    attempts: dict[str, Attempt] = {}
    for line in output.splitlines():
        try:
            entry = json.loads(line)
            if not is_about(entry, product):
                continue
            age = int(clock[1]) - entry["time"]
            if entry["phase"] == "rollback":
                for attempt in attempts.values():
                    attempt.precedes_rollback = True
            elif resumed := attempts.get(entry["data"].get("verifies")):
                resumed.verified_by.append(entry["run_id"])
                resumed.last_age = age
            else:
                attempt = attempts.setdefault(entry["run_id"], Attempt(entry["run_id"], first_age=age))
                attempt.last_age = age
                _add(entry, attempt)
        except (ValueError, LookupError, TypeError, AttributeError):  # a line that a crash has cut
            continue
    return [attempt for attempt in attempts.values() if attempt.target]


def _add(entry: Facts, attempt: Attempt) -> None:
    if entry["status"] == "ok":
        return
    if entry["event"] == "started":
        if "source" in entry["data"]:
            attempt.source = entry["data"]["source"]
        else:
            attempt.source, attempt.target = versions_in(entry["detail"])
        if entry["phase"] == "upgrade":
            attempt.has_installed = True
    elif not attempt.failed_phase:
        attempt.failed_phase = entry["phase"]
        attempt.error = entry["detail"]
    if "change" in entry["data"]:
        attempt.change = entry["data"]["change"]
        attempt.target = entry["data"]["target"]
        attempt.package = entry["data"]["package"]


def package_id(package: PlanPackage | None) -> str:
    """Return what tells two packages of one version apart, or "" if that is unknown."""
    if not package:
        return ""
    return str(package.get("sha256") or package.get("image") or "")


def earlier_failure(attempts: Sequence[Attempt], target: str, package: str) -> Attempt | None:
    """Return the last attempt with a package, if it failed."""
    for attempt in reversed(attempts):
        if same(attempt.target, target) and attempt.package in ("", package):
            return attempt if attempt.failed_phase else None
    return None


def installation(attempts: Sequence[Attempt], version: str, change: Change | None) -> Attempt | None:
    """Return the attempt that installed what a node runs. change is what a rollback would undo, if anything."""
    for attempt in reversed(attempts):
        if attempt.has_installed and _led_to(attempt, version, change):
            return attempt
    return None


def contributors(attempts: Sequence[Attempt], last: Attempt) -> list[str]:
    """Return the run of an installation, the interrupted runs that it has resumed, and those that have verified it."""
    run_ids = [last.run_id, *last.verified_by]
    for attempt in attempts:
        was_resumed = attempt.has_installed and attempt.stands
        if was_resumed and attempt.change and attempt.change == last.change:
            run_ids.append(attempt.run_id)
    return run_ids


def runs_of(attempts: Sequence[Attempt], last: Attempt) -> list[str]:
    """Return the runs that have worked on an upgrade: that of an attempt, and those of the failures that it retried."""
    run_ids = contributors(attempts, last)
    for attempt in reversed(attempts[: attempts.index(last)]):
        has_succeeded = attempt.has_installed and not attempt.failed_phase
        if has_succeeded or not same(attempt.target, last.target):
            break
        run_ids.append(attempt.run_id)
    return sorted(set(run_ids))


def _led_to(attempt: Attempt, version: str, change: Change | None) -> bool:
    if change and attempt.change:
        return attempt.change == change["id"]
    # The versions alone cannot tell one change of the package revision from another.
    if same(attempt.source, attempt.target) or (change and any(revisions_of(change["id"]))):
        return False
    return same(attempt.target, change["target"] if change else version)
