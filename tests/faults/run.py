# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the fault tests. Arguments are passed to pytest; --resume leaves out what has passed with the same inputs."""

from __future__ import annotations

import fcntl
import json
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tools"))

import common  # noqa: E402  (the path above is needed first)
import fault_inputs  # noqa: E402
import venvs  # noqa: E402


def resume_options() -> list[str]:
    """Return the options of selection.py that name the outcomes for these settings, and the tests' current inputs."""
    settings_digest = fault_inputs.settings_digest(os.environ)
    record = common.CACHE / f"faults-{settings_digest}.jsonl"
    inputs = common.WORK / "fault-inputs.json"
    digests = fault_inputs.digests(common.REPOSITORY, common.tracked_files())
    inputs.write_text(json.dumps(digests), encoding="utf-8")
    return [f"--record={record}", f"--inputs={inputs}"]


@contextmanager
def exclusive_run() -> Iterator[None]:
    """Wait for other runs in this checkout to finish, because they use the same fleet names."""
    common.WORK.mkdir(parents=True, exist_ok=True)
    with open(common.WORK / "faults.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def faults() -> bool:
    """Run the tests in their virtual environment."""
    python = venvs.environment("faults") / "bin" / "python"
    with exclusive_run():
        folder = common.empty_directory("faults")
        options = sys.argv[1:]
        if "--resume" in options:
            options.remove("--resume")
            options += resume_options()
        command = [python, "-m", "pytest", "-p", "no:cacheprovider", "-p", "skips", f"--basetemp={folder}"]
        common.run(*command, *options, cwd=HERE, env={"PYTHONPATH": str(common.PYTEST_PLUGINS)})
    return True


if __name__ == "__main__":
    common.main(faults)
