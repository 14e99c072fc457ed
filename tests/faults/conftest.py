# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that start lab fleets, run the installed collection on them, and inspect the nodes."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import Any, ClassVar

import forced_replays
import pytest
import yaml

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]
# By default, pytest shows the values of a failed assertion only in test files.
pytest.register_assert_rewrite(*{file.stem for file in Path(__file__).parent.glob("*.py")} - sys.modules.keys())

import common  # noqa: E402  (the path above is needed first)
import defaults  # noqa: E402
import user  # noqa: E402  (the path above is needed first)
from runs import Run, launch  # noqa: E402

from dbfleet_lab.cache import Cache  # noqa: E402
from dbfleet_lab.clients.influxdb_load import BUSY_TIMEOUT, Prober, Writer  # noqa: E402
from dbfleet_lab.containers import logins, unrelated_hosts  # noqa: E402
from dbfleet_lab.containers.node import container_name  # noqa: E402
from dbfleet_lab.containers.podman import Podman  # noqa: E402
from dbfleet_lab.shell import PATIENCE, wait_until  # noqa: E402

LAB = TESTS / "lab" / "lab"
PODMAN = Podman(Cache.of_user())
CORE = os.environ.get("CORE", defaults.CORE)
"""The controller's ansible-core."""
WORKER = os.environ.get("PYTEST_XDIST_WORKER", "alone")
"""The xdist worker's id, which keeps fleet and directory names unique."""
ON_ALL_HOSTS = ("restart", "rollback", "recover", "status", "backup", "cleanup", "fleet")
"""The playbooks that select the whole inventory by default."""


def succeed(command: list[str]) -> str:
    """Run a command and return its output."""
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{' '.join(command)}: {result.stdout}{result.stderr}"
    return result.stdout.strip()


def lab(*arguments: str) -> str:
    return succeed([str(LAB), *arguments])


@cache
def packages(*shelf: str) -> Path:
    """Return the directory of the default packages, or of a package set that is built on demand."""
    return Path(lab("packages", *shelf))


BAD: dict[str, Any] = {
    "fleet_package": {"file": str(packages() / "bad" / "influxdb_1.4.3_amd64.deb")},
    "influxdb_trial": "never",
}
"""A package that installs but does not start on real data. The trial would refuse it before the swap."""


@cache
def installation(core: str) -> user.Installation:
    """Return the collection installed with this ansible-core."""
    there = user.install(core, f"faults-{WORKER}")
    if interval := os.environ.get("DBFLEET_REPLAY_EVERY"):
        forced_replays.force(there.folder, int(interval))
    return replace(there, settings={**there.settings, **common.packed_once(there.folder)})


def own_hosts(*inventories: Path) -> dict[str, dict[str, Any]]:
    """Return the lab's nodes with their variables, without the other team's hosts and localhost."""
    hosts = {}
    for file in inventories:
        for name, group in yaml.safe_load(file.read_text(encoding="utf-8")).items():
            if name not in ("all", unrelated_hosts.GROUP):
                hosts.update({host: variables for host, variables in group["hosts"].items() if variables})
    return hosts


@dataclass
class Fleet:
    """Lab nodes and the playbook runs on them."""

    name: str
    inventory: Path
    folder: Path
    core: str = CORE
    count: int = 0
    variables: dict[str, Any] = field(default_factory=dict)
    latest: Run | None = None
    playbook: ClassVar[str] = "influxdb"
    """The upgrade playbook, which has the same name as the inventory group."""
    release: ClassVar[tuple[str, str]] = ("1.4.3", "influxdb_1.4.3_amd64.deb")
    """The default target version and its package."""
    processes: ClassVar[str] = "pgrep -x influxd"
    patience: ClassVar[float] = PATIENCE
    """Seconds after which a run counts as hanging."""

    @property
    def hosts(self) -> dict[str, dict[str, Any]]:
        return yaml.safe_load(self.inventory.read_text(encoding="utf-8"))[self.playbook]["hosts"]

    def portable(self, node: str) -> dict[str, Any]:
        """Return a node's variables with its login written out, for use under another name or in another inventory."""
        variables = self.hosts[node]
        if "lab_login" not in variables:
            return variables
        return {**variables, "ansible_user": variables["lab_login"], "ansible_become_password": logins.password(node)}

    def as_kind(self, kind: type[Fleet], **variables: Any) -> Fleet:
        """Return the same nodes for the runs of a product that --beside has added."""
        folder = self.folder / f"{self.name}-{kind.playbook}"
        folder.mkdir()
        return kind(self.name, self.inventory, folder, self.core, variables=variables)

    def address(self, node: str) -> str:
        return self.hosts[node]["ansible_host"]

    def target(self) -> dict[str, Any]:
        """Return the variables that name the default target."""
        version, package = self.release
        return {"fleet_target_version": version, "fleet_package": {"file": str(packages() / package)}}

    def start(self, *options: str, playbook: str = "", **extra: Any) -> Run:
        """Start a playbook, by default an upgrade to the default target version. As in the manual, a rollback has no target."""
        self.count += 1
        reports = self.folder / f"reports-{self.count}"
        settings = {
            **({} if playbook in ("rollback", "recover", "restart") else self.target()),
            "fleet_report_dir": str(reports),
            "fleet_cache_dir": str(self.folder / "cache"),
            **self.variables,
            **extra,
        }
        if selection := self._selection(playbook, options, settings):
            settings["fleet_hosts"] = selection
        output = self.folder / f"output-{self.count}.txt"
        there = installation(self.core)
        command = there.command(playbook or self.playbook, self.inventory, settings, *options)
        self.latest = launch(there, command, output, reports)
        self.latest.patience = self.patience
        return self.latest

    def _selection(self, playbook: str, options: tuple[str, ...], settings: dict[str, Any]) -> str:
        """Return the lab's nodes if the run would otherwise select every host of a shared inventory.

        A group's name would also choose the product, which the playbook has to find out.
        """
        has_selection = "--limit" in options or any("fleet_hosts=" in option for option in options)
        default = "all" if playbook in ON_ALL_HOSTS and not has_selection else ""
        if settings.get("fleet_hosts", default) != "all":
            return ""
        if unrelated_hosts.GROUP not in yaml.safe_load(self.inventory.read_text(encoding="utf-8")):
            return ""
        others = [Path(file) for option, file in pairwise(options) if option == "-i"]
        return ",".join(own_hosts(self.inventory, *others))

    def run(self, *options: str, playbook: str = "", **extra: Any) -> Run:
        return self.start(*options, playbook=playbook, **extra).wait()

    def sh(self, node: str, script: str) -> str:
        """Run a shell script on a node and return its output."""
        return succeed(PODMAN.argv("exec", container_name(self.name, node), "sh", "-c", script))

    def spawn(self, node: str, *command: str) -> subprocess.Popen[str]:
        """Start a watcher on a node."""
        argv = PODMAN.argv("exec", container_name(self.name, node), "timeout", str(self.patience), *command)
        return subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)

    def act_when(self, run: Run, node: str, condition: str, script: str = "true") -> None:
        """Run a script on a node as soon as a shell condition holds there, which must be during the run."""
        watcher = self.spawn(node, "sh", "-c", f"until {condition}; do sleep 0.02; done; {script}")
        run.wait_for_watcher(condition, watcher)

    def version(self, node: str) -> str:
        """Return the version that the node serves, as a client sees it."""
        return self.sh(
            node, "curl -sk -o /dev/null -D - -m 5 http://127.0.0.1:8086/ping | sed -n 's/^X-Influxdb-Version: //Ip'"
        )

    def effects(self, node: str) -> set[str]:
        """Return the mtime and size of every file that a run could change, the packages, and the server's process.

        The server's own directories are excluded, because it writes to them at any time.
        """
        seen = self.sh(
            node,
            "find /etc /usr /opt /var/lib/dpkg /var/lib/dbfleet /root /home -xdev"
            " -not -path '*/.ansible*' -printf '%p %T@ %s %m %u\\n' 2>/dev/null | sort;"
            f" dpkg-query -W 2>/dev/null || rpm -qa; {self.processes}; ls /tmp /var/tmp",
        )
        return set(seen.splitlines())

    def writer(self, node: str) -> Writer:
        return Writer(self.address(node), user=self.variables.get("writer", ""), password="")

    def prober(self, node: str) -> Prober:
        return Prober(self.address(node), timeout=BUSY_TIMEOUT)


def refused(one: Fleet, *finding_ids: str, **extra: Any) -> Run:
    """Require that a run's plan is refused, with these findings, and that it changes no file or process."""
    before = {host: one.effects(host) for host in one.hosts}
    run = one.run(**extra)
    assert run.refusal
    assert [id_ for id_ in finding_ids if not run.is_stopped_by(id_)] == [], run.text
    for host in one.hosts:
        assert one.effects(host) == before[host]
    return run


def wait_for_workers(one: Fleet) -> None:
    """Wait until all controller processes for this fleet have exited."""
    search = ["pgrep", "-f", f"ansible-playbook.* {one.inventory} "]
    wait_until("no worker outlives its controller", lambda: subprocess.run(search, check=False).returncode != 0)


def fleets(folder: Path, prefix: str) -> Iterator[Callable[..., Fleet]]:
    """Yield a function that starts fleets, and remove them afterwards."""
    names: list[str] = []

    def start(*options: str, core: str = CORE, kind: type[Fleet] = Fleet, **variables: Any) -> Fleet:
        name = f"{prefix}{len(names)}-{common.WORK.name[:4]}"
        names.append(name)
        if re.search("oldhost|centos6", " ".join(options)):
            core = defaults.OLDEST_CORE
        inventory = folder / f"{name}.yml"
        lab("up", name, "--quick", "--inventory", str(inventory), *options)
        return kind(name, inventory, folder, core, variables=variables)

    yield start
    for name in names:
        lab("down", name)


@pytest.fixture
def fleet(tmp_path: Path) -> Iterator[Callable[..., Fleet]]:
    """Start fleets for one test."""
    yield from fleets(tmp_path, f"faults-{WORKER}-")


@pytest.fixture(scope="module")
def lasting_fleet(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Fleet]]:
    """Start fleets that a file's tests share. Only for tests that change nothing."""
    yield from fleets(tmp_path_factory.mktemp("lasting"), f"lasting-{WORKER}-")
