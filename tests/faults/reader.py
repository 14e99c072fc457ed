# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the manual's commands as its reader would: in a shell on the controller, or as root on a node."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Mapping

import yaml
from conftest import PODMAN, Fleet, installation

from dbfleet_lab.containers.node import container_name

DIRECTORY = "/mnt/backups"
BASH = ("bash", "-e", "-o", "pipefail", "-c")
"""The manual says to stop at any error."""
SECONDS = 300
RECORD_ARGUMENTS = """
mkdir -p /root/recording
for program in curl influxd jq python3 sed unshare; do
  path=$(command -v $program) || continue
  printf '#!/bin/sh\\necho "$*" >> /root/arguments\\nexec %s "$@"\\n' $path > /root/recording/$program
  chmod +x /root/recording/$program
done
PATH=/root/recording:$PATH
: > /root/arguments
"""


class Controller:
    """A directory with the manual's inventory.yml. hosts: the fleet and the node that each of its names stands for."""

    def __init__(self, hosts: Mapping[str, tuple[Fleet, str]]) -> None:
        first, _node = next(iter(hosts.values()))
        self.installation = installation(first.core)
        self.directory = first.folder / "controller"
        self.directory.mkdir()
        inventory: dict[str, dict[str, dict[str, object]]] = {}
        for name, (one, node) in hosts.items():
            one.sh(node, f"mkdir -p {DIRECTORY}")
            for group, content in yaml.safe_load(one.inventory.read_text(encoding="utf-8")).items():
                members = inventory.setdefault(group, {"hosts": {}})["hosts"]
                members[name] = {**content["vars"], **content["hosts"][node], **one.variables}
        variables = {"fleet_cache_dir": str(self.directory / "cache")}
        content = yaml.safe_dump({**inventory, "all": {"vars": variables}})
        (self.directory / "inventory.yml").write_text(content, encoding="utf-8")

    def attempt(self, commands: str) -> subprocess.CompletedProcess[str]:
        environment = {
            **os.environ,
            **self.installation.settings,
            "ANSIBLE_STDOUT_CALLBACK": "dbfleet.upgrade.fleet",
            "TMPDIR": str(self.directory),
        }
        return subprocess.run(
            [*BASH, commands],
            cwd=self.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=Fleet.patience,
            check=False,
        )

    def run(self, commands: str) -> str:
        """Require that some commands succeed, and return their output."""
        done = self.attempt(commands)
        assert done.returncode == 0, done.stdout
        return done.stdout


def attempt_as_root(one: Fleet, node: str, commands: str, secret: str = "") -> subprocess.CompletedProcess[str]:
    """Run commands on a node. secret: the answer to their prompt, which no program may get as an argument."""
    shell = ("timeout", str(SECONDS), *BASH, RECORD_ARGUMENTS + commands)
    done = PODMAN.run("exec", "-i", container_name(one.name, node), *shell, stdin=f"{secret}\n", check=False)
    if secret:
        assert secret not in one.sh(node, "cat /root/arguments")
    return done


def as_root(one: Fleet, node: str, commands: str, secret: str = "") -> str:
    """Require that some commands succeed on a node, and return their output."""
    done = attempt_as_root(one, node, commands, secret)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def filled_in(commands: str, values: Mapping[str, str]) -> str:
    """Return the commands with the reader's values in place of the manual's examples."""
    for example, value in values.items():
        assert example in commands
        commands = commands.replace(example, value)
    return commands


def share_backups(source: Fleet, old: str, target: Fleet, new: str) -> None:
    """Give a node all the backups that another has, as a shared mount would."""
    target.sh(new, f"mkdir -p {DIRECTORY}")
    pack = PODMAN.argv("exec", container_name(source.name, old), "tar", "-C", DIRECTORY, "-cS", ".")
    unpack = PODMAN.argv("exec", "-i", container_name(target.name, new), "tar", "-C", DIRECTORY, "-xp")
    with subprocess.Popen(pack, stdout=subprocess.PIPE) as packing:
        subprocess.run(unpack, stdin=packing.stdout, check=True)
    assert packing.returncode == 0
