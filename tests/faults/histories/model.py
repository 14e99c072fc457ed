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


@dataclass
class Model:
    versions: dict[str, str]
    """The version of each node."""
    path: list[str]
    """The versions that rollbacks pass through, oldest first, up to the newest that a node runs."""
    data: dict[int, set[int | None]] = field(default_factory=dict)
    """The values that a key may have; None is absence. A write without a response leaves two."""
    passwords: dict[str, list[str]] = field(default_factory=lambda: {ADMIN: ["lab-admin-pw"]})
    """Each user's passwords. Only the last is valid."""
    administrators: set[str] = field(default_factory=lambda: {ADMIN})
    edits: dict[str, dict[str, str]] = field(default_factory=lambda: {place: {} for place in PLACES})
    queries: set[str] = field(default_factory=set)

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
        self.versions = dict(versions)
        if target not in self.path:
            self.path.append(target)
        while self.path[-1] not in versions.values():
            self.path.pop()

    def wrong_data(self, served: Mapping[int, int]) -> dict[int, int | None]:
        """Return the served values that the model does not allow."""
        keys = sorted({*self.data, *served})
        return {key: served.get(key) for key in keys if served.get(key) not in self.data.get(key, {None})}
