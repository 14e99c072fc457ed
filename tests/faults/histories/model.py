# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the nodes must serve, according to the operations that they acknowledged."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field

ADMIN = "admin"
PLACES = ("file", "api", "env")
"""Where a setting can be made, in rising precedence."""


def release(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


@dataclass(frozen=True)
class Drift:
    """Another owner has installed a version over the former one, and no remedy has followed yet."""

    former: str
    installed: str
    is_readable: bool
    """The installed version can serve the data of the former one."""

    @property
    def is_older(self) -> bool:
        return release(self.installed) < release(self.former)


@dataclass
class Model:
    versions: dict[str, str]
    """The version that each node runs; empty if it is down."""
    path: list[str]
    """The versions that rollbacks pass through, oldest first, up to the newest that a node runs."""
    data: dict[int, set[int | None]] = field(default_factory=dict)
    """The values that a key may have; None is absence. A write without a response leaves two."""
    passwords: dict[str, list[str]] = field(default_factory=lambda: {ADMIN: ["lab-admin-pw"]})
    """Each user's passwords. Only the last is valid."""
    administrators: set[str] = field(default_factory=lambda: {ADMIN})
    edits: dict[str, dict[str, str]] = field(default_factory=lambda: {place: {} for place in PLACES})
    queries: set[str] = field(default_factory=set)
    drift: Drift | None = None
    adopted: set[str] = field(default_factory=set)
    """The versions of the path that only another owner has led to. They have no rollback."""
    reinstalled: set[str] = field(default_factory=set)
    """The versions of the path that another owner has installed again after their rollback.

    Their backup still serves a rollback, but status does not offer that as the remedy for a downgrade.
    """
    backups: dict[str, str] = field(default_factory=dict)
    """The source of each upgrade since the last cleanup, by target. A rollback keeps the backup."""
    has_record: set[bool] = field(default_factory=lambda: {False})
    """Whether a run has ever changed the nodes. An interrupted run leaves both possible."""

    @property
    def previous(self) -> str:
        """The version that a rollback returns to, if any."""
        return self.path[-2] if len(self.path) > 1 and self.path[-1] not in self.adopted else ""

    @property
    def serves(self) -> bool:
        return not self.drift or self.drift.is_readable or self.drift.former in self.versions.values()

    @property
    def login(self) -> tuple[str, str]:
        return ADMIN, self.passwords[ADMIN][-1]

    @property
    def settings(self) -> dict[str, str]:
        """The effective value of each setting that was ever changed."""
        return {name: value for place in PLACES for name, value in self.edits[place].items()}

    @property
    def requires_login(self) -> bool:
        return self.settings.get("auth") == "true"

    @contextmanager
    def writing(self, values: Mapping[int, int | None]) -> Iterator[None]:
        """Record a write. It is acknowledged if the block raises no exception."""
        for key, value in values.items():
            self.data.setdefault(key, {None}).add(value)
        yield
        self.data.update({key: {value} for key, value in values.items()})

    def arrive(self, versions: Mapping[str, str], target: str) -> None:
        """Record the nodes' versions after a change to the target, which may have reached only some of them."""
        self.versions, self.drift = dict(versions), None
        if target not in self.path:
            self.path.append(target)
        while self.path[-1] not in versions.values():
            self.path.pop()
        self.adopted &= set(self.path)
        self.reinstalled &= set(self.path)

    def adopt(self, version: str) -> None:
        """Continue the path from a version that another owner installed."""
        if version not in self.path and version in self.backups:
            self.adopt(self.backups[version])
            self.reinstalled.add(version)
        elif version not in self.path:
            self.adopted.add(version)
        self.path = [*(one for one in self.path if release(one) < release(version)), version]
        self.adopted &= set(self.path)
        self.reinstalled &= set(self.path)

    def states(self) -> set[str]:
        """Return the states of docs/status.md that the nodes may be in."""
        return {self._state(has_record) for has_record in self.has_record}

    def _state(self, has_record: bool) -> str:
        if not self.drift:
            return "consistent"
        if self.drift.is_older and has_record:
            return "downgraded"
        if not self.drift.is_readable:
            return "stranded"
        if self.drift.former in self.versions.values():
            return "replaced"
        return "bypassed" if has_record else "consistent"

    def remedies(self) -> list[str]:
        """Return the remedies that the manual offers for the drift."""
        drift = self.drift
        has_taken_over = drift.is_readable and drift.installed in self.versions.values()
        has_rollback = self.previous and drift.former not in self.reinstalled
        can_undo = drift.is_older and has_rollback and release(self.previous) <= release(drift.installed)
        offered = {
            "rollback": can_undo,
            "upgrade": drift.is_older and has_taken_over,
            "keep": has_taken_over and not can_undo if drift.is_older else drift.is_readable,
            "reinstall": drift.is_older or not has_taken_over,
        }
        return [name for name, applies in offered.items() if applies]

    def wrong_data(self, served: Mapping[int, int]) -> dict[int, int | None]:
        """Return the served values that the model does not allow."""
        keys = sorted({*self.data, *served})
        return {key: served.get(key) for key in keys if served.get(key) not in self.data.get(key, {None})}
