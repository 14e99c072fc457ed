# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the built collection with its Python dependencies and run its playbooks, as a user would."""

import json
import os
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import common
import package
import venvs


@dataclass(frozen=True)
class Installation:
    """The collection installed from its tarball, with one ansible-core and without access to the checkout."""

    tools: Path
    settings: Mapping[str, str]
    folder: Path

    def command(self, playbook: str, inventory: Path, extra: Mapping[str, Any], *options: str) -> list[str]:
        """Return the command line that runs a playbook of the collection, or the one at a path."""
        return [
            str(self.tools / "ansible-playbook"),
            playbook if "/" in playbook else f"dbfleet.upgrade.{playbook}",
            "-i",
            str(inventory),
            "-e",
            json.dumps(extra),
            *options,
        ]

    def start(self, command: Sequence[str], output: Path) -> subprocess.Popen[bytes]:
        """Start a command in a new process group, with stdout and stderr in a file."""
        with open(output, "wb") as stream:
            return subprocess.Popen(
                command,
                cwd=self.folder,
                env={**os.environ, **self.settings},
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )


def release(installation: Installation, commit: str) -> Installation:
    """Return the same tools with the collection of an earlier commit."""
    directory = common.empty_directory(f"{installation.folder.name}-{commit}")
    collection = directory / "ansible_collections" / "dbfleet" / "upgrade"
    collection.mkdir(parents=True)
    archive = directory / "release.tar"
    common.run("git", "archive", "--output", archive, commit, cwd=common.REPOSITORY)
    common.run("tar", "--extract", "--file", archive, cwd=collection)
    settings = {**installation.settings, **common.ansible_settings(installation.tools, directory)}
    return Installation(installation.tools, settings, directory)


def install(core: str, program: str) -> Installation:
    """Build and install the collection for an ansible-core version such as "2.16", or "2.16-py3.10" to choose its Python.

    `program` names the caller, so that concurrent callers get separate installations.
    """
    version, _separator, python = core.partition("-py")
    tools = venvs.environment(f"run-{version}", python or None) / "bin"
    directory = common.empty_directory(f"user-{core}-{program}")
    with tempfile.TemporaryDirectory() as builds:
        tarball = package.build(tools, Path(builds), program)
        package.install(tools, tarball, directory)
    settings = {
        **common.ansible_settings(tools, directory),
        "ANSIBLE_PIPELINING": "1",
        "ANSIBLE_FORCE_COLOR": "0",
        "ANSIBLE_NOCOLOR": "1",
    }
    return Installation(tools, settings, directory)
