# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the fault tests. Arguments are passed to pytest; --resume leaves out what has passed with the same code."""

from __future__ import annotations

import fcntl
import hashlib
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tools"))

import common  # noqa: E402  (the path above is needed first)
import venvs  # noqa: E402

SETTINGS = ("CORE", "DBFLEET_LAB_PACKAGES", "DBFLEET_LAB_ENGINES", "DBFLEET_LAB_IMAGES", "SEEDS", "CHANGES", "HISTORY")
"""The environment variables that change what a test proves."""


def record() -> Path:
    """Return the file with the outcomes for the checkout's content and the settings."""
    digest = hashlib.sha256(repr([os.environ.get(name) for name in SETTINGS]).encode())
    for name in sorted(common.tracked_files()):
        file = common.REPOSITORY / name
        digest.update(name.encode() + (file.read_bytes() if file.is_file() else b""))
    return common.WORK / f"faults-{digest.hexdigest()[:12]}.jsonl"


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
        options = [f"--record={record()}" if word == "--resume" else word for word in sys.argv[1:]]
        common.run(python, "-m", "pytest", "-p", "no:cacheprovider", f"--basetemp={folder}", *options, cwd=HERE)
    return True


if __name__ == "__main__":
    common.main(faults)
