# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations and observations that a history needs from a product."""

from __future__ import annotations

import base64
import http.client
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

from conftest import Fleet, packages

from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.shell import wait_until
from histories import owner
from histories.host import Host
from histories.model import Model
from histories.steps import Setting

Observation = tuple[str, object, object]
"""A subject, what a node serves, and what the model expects."""


@dataclass
class Product(ABC):
    """The servers of one fleet, as an operator and a client use them."""

    fleet: Fleet
    hosts: Sequence[Host]
    model: Model
    name: ClassVar[str]
    """The name of the package and of the service."""
    kind: ClassVar[type[Fleet]]
    port: ClassVar[int]
    lab_versions: ClassVar[Sequence[str]]
    settings: ClassVar[Mapping[str, Setting]]
    settling: ClassVar[float] = 0
    """Seconds that a change may take to reach every node."""
    package_restarts: ClassVar[bool] = False
    """The package's scripts restart the service."""

    @classmethod
    def chain(cls) -> Sequence[str]:
        """Return the vendor's versions that can be upgraded in place, or else the lab's."""
        major = cls.lab_versions[0].partition(".")[0]
        supplied = [one for one in vendor_packages.versions(cls.name) if one.startswith(f"{major}.")]
        return supplied if len(supplied) > 1 else cls.lab_versions

    @abstractmethod
    def prepare(self) -> None:
        """Create the administrator and the database."""

    @abstractmethod
    def variables(self) -> dict[str, Any]:
        """Return the variables that an operator passes to every playbook."""

    @abstractmethod
    def version(self, host: Host) -> str:
        """Return the version that the host serves."""

    @abstractmethod
    def write(self, values: Mapping[int, int | None]) -> None:
        """Write values; None deletes. Raise an exception unless the server acknowledges all."""

    @abstractmethod
    def read(self, host: Host) -> dict[int, int]:
        """Return the values that the host serves."""

    @abstractmethod
    def configure(self, host: Host, place: str, setting: Setting, value: str) -> None:
        """Change a setting in a file, the environment or the API."""

    @abstractmethod
    def set_password(self, user: str, password: str, is_admin: bool) -> None:
        """Create a user, or change the password."""

    @abstractmethod
    def logs_in(self, host: Host, login: tuple[str, str]) -> bool | None:
        """Return whether the password is accepted, or None if the server checks no passwords."""

    @abstractmethod
    def observe(self, host: Host) -> Iterator[Observation]:
        """Yield the node's settings, users, anonymous access and background work."""

    def package(self, version: str) -> Path:
        return packages() / f"{self.name}_{version}_amd64.deb"

    def reads(self, version: str, writer: str) -> bool:
        """Return whether a version serves another one's data as it is."""
        return True

    def loses_data(self, host: Host, version: str) -> bool:
        """Return whether another owner's installation of a version would destroy data, which ends any comparison with the model."""
        return False

    def arrived(self) -> None:  # noqa: B027 (most products keep everything)
        """Record what the change of the version has done to users and settings."""

    def install(self, host: Host, version: str) -> None:
        owner.install(host, self.package(version))

    def restart_in_vain(self, host: Host) -> None:
        """Start a version that refuses the data. The vendor's start script can wait forever."""
        since = host.sh("date +%s.%6N").strip()
        host.sh(f"systemctl reset-failed; systemctl restart --no-block {self.name}")
        log = f"journalctl -u {self.name} -o cat --since @{since} | grep -E '^(Error|run):'"
        wait_until(f"the server of {host.name} has refused to start", lambda: bool(host.sh(log)), 120)

    def restart(self, host: Host) -> None:
        host.sh(f"systemctl daemon-reload; systemctl reset-failed; systemctl restart {self.name}")
        wait_until(f"{host.name} responds", lambda: bool(self.version(host)), 120)

    def request(
        self, host: Host, path: str, login: tuple[str, str] | None, body: bytes | None = None
    ) -> tuple[int, str]:
        """Return the status and the body of the response to a GET, or to a POST of the body."""
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()} if login else {}
        connection = http.client.HTTPConnection(host.address, self.port, timeout=60)
        try:
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def differences(self) -> list[str]:
        """Return how the nodes differ from the model."""
        return [
            f"{host.name}: {subject}: {served!r:.400} instead of {expected!r}"
            for host in self.hosts
            for subject, served, expected in self._observe_all(host)
            if served != expected
        ]

    def _observe_all(self, host: Host) -> Iterator[Observation]:
        yield "version", self.version(host), self.model.versions[host.name]
        yield "wrong values", self.model.wrong_data(self.read(host)), {}
        for user, passwords in self.model.passwords.items():
            for password in passwords:
                if (accepted := self.logs_in(host, (user, password))) is not None:
                    yield f"login of {user} with {password}", accepted, password == passwords[-1]
        yield from self.observe(host)
