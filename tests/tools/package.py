# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the collection, import it as Galaxy does, install it, and check it with each ansible-core."""

import json
import os
import subprocess
from functools import partial
from pathlib import Path

import common
import venvs
from common import ToolError
from sanity import CORES

NAME = "dbfleet.upgrade"


def output_of(*command: str | Path, cwd: Path, env: dict[str, str]) -> str:
    """Run a command and return its stdout. On failure, show both streams."""
    result = subprocess.run(command, cwd=cwd, env={**os.environ, **env}, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise ToolError(f"{result.stdout}{result.stderr}exit code {result.returncode}")
    return result.stdout


def build(tools: Path, directory: Path, program: str = "package") -> Path:
    """Build and return the tarball. `program` names the caller, so that concurrent builds use separate copies."""
    tree = common.copy_tree(f"build-{program}")
    common.run(tools / "ansible-galaxy", "collection", "build", "--output-path", directory, cwd=tree)
    [tarball] = directory.glob("*.tar.gz")
    return tarball


def galaxy_import(tools: Path, tarball: Path) -> None:
    """Run galaxy-importer and treat warnings as failures. Its ansible-lint is skipped, because "make lint" runs that."""
    settings = {
        **common.ansible_settings(tools, tarball.parent),
        "GALAXY_IMPORTER_CHECK_REQUIRED_TAGS": "true",
        "GALAXY_IMPORTER_RUN_ANSIBLE_LINT": "false",
        "GALAXY_IMPORTER_ANSIBLE_LOCAL_TMP": str(tarball.parent / "tmp"),
    }
    text = output_of(tools / "python", "-m", "galaxy_importer.main", tarball.name, cwd=tarball.parent, env=settings)
    print(text, flush=True)
    problems = [line for line in text.splitlines() if line.startswith(("ERROR", "WARNING"))]
    if problems:
        raise ToolError(f"galaxy-importer warnings and errors: {len(problems)}")


def install(tools: Path, tarball: Path, place: Path) -> None:
    """Install the tarball into an empty directory."""
    settings = common.ansible_settings(tools, place) | {"PYTHONPATH": ""}  # a collection there would count as installed
    command: list[str | Path] = [tools / "ansible-galaxy", "collection", "install", "--offline", "-p", place, tarball]
    print(output_of(*command, cwd=place, env=settings), flush=True)


def names(doc: partial[str], installed: Path) -> dict[str, list[str]]:
    """Return the modules and roles that must be documented, by type."""
    return {
        "module": sorted(f"{NAME}.{file.stem}" for file in installed.glob("plugins/modules/[a-z]*.py")),
        "role": sorted(f"{NAME}.{directory.name}" for directory in installed.glob("roles/*")),
    }


def check_installed(core: str, place: Path) -> None:
    """Load all documentation and check the syntax of all playbooks with one ansible-core."""
    tools = venvs.environment(f"core-{core}") / "bin"
    settings = common.ansible_settings(tools, place)
    installed = place / "ansible_collections" / "dbfleet" / "upgrade"
    doc = partial(output_of, tools / "ansible-doc", cwd=place, env=settings)
    for kind, wanted in names(doc, installed).items():
        found = json.loads(doc("--type", kind, "--json", *wanted)) if wanted else {}
        missing = sorted(set(wanted).difference(found))
        if missing:
            raise ToolError(f"no documentation of these {kind}s: {', '.join(missing)}")
        print(f"{len(wanted)} {kind}s documented")
    playbooks = sorted(f"{NAME}.{file.stem}" for file in installed.glob("playbooks/[a-z]*.yml"))
    output_of(tools / "ansible-playbook", "--syntax-check", "-i", "localhost,", *playbooks, cwd=place, env=settings)
    print(f"{len(playbooks)} playbooks passed the syntax check")


def package() -> bool:
    """Build the tarball and run all checks on it."""
    tools = venvs.environment("package") / "bin"
    directory, place = common.empty_directory("package"), common.empty_directory("installed")
    tarball = build(tools, directory)
    jobs = {
        "import as Galaxy does": partial(galaxy_import, tools, tarball),
        "install": partial(install, tools, tarball, place),
    }
    for core in common.chosen("CORES", CORES):
        jobs[f"check with ansible-core {core}"] = partial(check_installed, core, place)
    return common.attempt_all(jobs)


if __name__ == "__main__":
    common.main(package)
