# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths, command execution and error reporting for the test tools."""

from __future__ import annotations

import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# The tools create files only in this directory. 'make clean' removes it.
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "dbfleet-tools"
# Two checkouts on one machine must not write to each other's work directories.
WORK = CACHE / "work" / hashlib.sha256(str(REPOSITORY).encode()).hexdigest()[:8]
# With this directory in PYTHONPATH, "pytest -p skips" counts and checks the skipped tests.
PYTEST_PLUGINS = REPOSITORY / "tests" / "tools" / "pytest_plugins"


class ToolError(Exception):
    """A tool failed or is missing. The message says what to do."""


def run(*command: str | Path, cwd: Path | None = None, env: Mapping[str, str] | None = None) -> None:
    """Run a command with its output shown. Raise ToolError if it fails."""
    code = subprocess.run(command, cwd=cwd, env={**os.environ, **(env or {})}, check=False).returncode
    if code != 0:
        raise ToolError(f"exit code {code} from: {shlex.join(map(str, command))}")


def lines(*command: str | Path, cwd: Path | None = None, env: Mapping[str, str] | None = None) -> Iterator[str]:
    """Run a command and yield its output lines as they arrive. Raise ToolError if it fails."""
    with subprocess.Popen(
        command,
        cwd=cwd,
        env={**os.environ, **(env or {})},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        assert process.stdout is not None
        yield from process.stdout
    if process.returncode != 0:
        raise ToolError(f"exit code {process.returncode} from: {shlex.join(map(str, command))}")


def without_colors(text: str) -> str:
    """Remove a terminal's color codes."""
    return re.sub(r"\x1b\[[0-9;]*m", "", text)


def say(line: str) -> None:
    """Print a line in one write, so that parallel jobs do not split it."""
    print(line, end="", flush=True)


def output(*command: str | Path, cwd: Path | None = None, env: Mapping[str, str] | None = None) -> str:
    """Run a command and return its output. Raise ToolError with the output if it fails."""
    result = subprocess.run(
        command,
        cwd=cwd,
        env={**os.environ, **(env or {})},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    if result.returncode != 0:
        raise ToolError(f"{result.stdout}exit code {result.returncode} from: {shlex.join(map(str, command))}")
    return result.stdout


def conda_program(name: str, version: str) -> Path:
    """Return a program from conda-forge."""
    return Path(
        output(sys.executable, "-B", "-m", "dbfleet_lab.conda", name, version, cwd=REPOSITORY / "tests/lab").strip()
    )


def attempt(title: str, job: Callable[[], None]) -> bool:
    """Run a job under a heading and return whether it passed."""
    print(f"\n--- {title}", flush=True)
    started = time.monotonic()
    try:
        job()
    except ToolError as error:
        print(f"--- {title} FAILED: {error}", flush=True)
        return False
    print(f"--- {title}: passed in {time.monotonic() - started:.1f} s", flush=True)
    return True


def attempt_all(jobs: Mapping[str, Callable[[], None]]) -> bool:
    """Run all jobs in sequence and return whether all passed."""
    results = [attempt(title, job) for title, job in jobs.items()]
    return all(results)


def attempt_in_parallel(jobs: Mapping[str, Callable[[], str]]) -> bool:
    """Run all jobs, two at a time, print their output, and return whether all passed."""
    with ThreadPoolExecutor(max_workers=2) as pool:
        runs = {title: pool.submit(timed, job) for title, job in jobs.items()}
        return attempt_all({title: partial(show, run) for title, run in runs.items()})


def timed(job: Callable[[], str]) -> str:
    """Run a job and return its output and duration."""
    started = time.monotonic()
    written = job()
    return f"{written.rstrip()}\nafter {time.monotonic() - started:.1f} s in parallel with other jobs"


def show(run: Future[str]) -> None:
    """Wait for a job and print its output."""
    print(run.result())


def main(job: Callable[[], bool]) -> None:
    """Run a tool's main function, and exit with 0 if it returns true."""
    try:
        sys.exit(0 if job() else 1)
    except ToolError as error:
        sys.exit(f"error: {error}")


def chosen(variable: str, default: list[str]) -> list[str]:
    """Return the words of an environment variable, which narrows what is run, or the default."""
    return os.environ.get(variable, "").split() or default


def tracked_files() -> list[str]:
    """Return the tracked and unignored files, even if another user owns the checkout."""
    command = ["git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listing = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=True).stdout
    return [name for name in listing.split("\0") if name and os.path.lexists(REPOSITORY / name)]


def empty_directory(name: str) -> Path:
    """Return an empty work directory."""
    directory = WORK / name
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    return directory


def copy_tree(name: str) -> Path:
    """Copy the work tree to where Ansible expects a collection, and return the collection's directory."""
    collection = empty_directory(name) / "ansible_collections" / "dbfleet" / "upgrade"
    for file in tracked_files():
        target = collection / file
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(REPOSITORY / file, target, follow_symlinks=False)
    return collection


def collections_path(collection: Path) -> Path:
    """Return the directory that holds ansible_collections."""
    return collection.parents[2]


def ansible_settings(tools: Path, collections: Path) -> dict[str, str]:
    """Return an environment with this Ansible and only this collection."""
    return {
        "ANSIBLE_COLLECTIONS_PATH": str(collections),
        "ANSIBLE_HOME": str(WORK / "ansible"),
        "PATH": os.pathsep.join([str(tools), os.environ.get("PATH", os.defpath)]),
        # The Makefile disables bytecode to keep the checkout clean. In a copy it is harmless and saves a second per run.
        "PYTHONDONTWRITEBYTECODE": "",
    }


def packed_once(collections: Path) -> dict[str, str]:
    """Return an environment in which playbook runs share their AnsiballZ cache.

    Only for tests: benchmarks and the demo must take as long as a user's run.
    """
    plugins = REPOSITORY / "tests" / "tools" / "callback_plugins"
    shared = collections / "packed"
    shared.mkdir(exist_ok=True)
    return {
        "ANSIBLE_CALLBACK_PLUGINS": str(plugins),
        "ANSIBLE_ACTION_PLUGINS": str(plugins.with_name("action_plugins")),
        "ANSIBLE_CALLBACKS_ENABLED": "packed_once",
        "DBFLEET_PACKED": str(shared),
    }
