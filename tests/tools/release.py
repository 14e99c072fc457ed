# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a release in tests/fixtures/released/COMMIT: make record-release COMMIT=...

interface.txt lists the public names that no other recorded release has. release_state.py writes the other files.
"""

from __future__ import annotations

import os
import sys
import tempfile
from pathlib import Path

import common
import finding_ids
import interfaces

RELEASED = common.REPOSITORY / "tests" / "fixtures" / "released"


def write_manifest(tree, directory):
    ids = finding_ids.Source(tree).declared | finding_ids.documented(tree)
    names = interfaces.names(tree) | {f"finding {id_}" for id_ in ids}
    for file in RELEASED.glob("*/interface.txt"):
        if file.parent != directory:
            names -= set(file.read_text(encoding="utf-8").splitlines())
    (directory / "interface.txt").write_text("".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")


def record():
    if len(sys.argv) != 2:
        raise common.ToolError("usage: make record-release COMMIT=COMMIT_OR_TAG")
    with tempfile.TemporaryDirectory() as scratch:
        tree, archive = Path(scratch, "ansible_collections/dbfleet/upgrade"), Path(scratch, "release.tar")
        tree.mkdir(parents=True)
        common.run("git", "archive", "--output", archive, sys.argv[1], cwd=common.REPOSITORY)
        common.run("tar", "-xf", archive, "-C", tree)
        directory = RELEASED / sys.argv[1]
        directory.mkdir(parents=True, exist_ok=True)
        write_manifest(tree, directory)
        path = os.pathsep.join([scratch, str(common.REPOSITORY / "tests" / "lab")])
        common.run(
            sys.executable, Path(__file__).with_name("release_state.py"), tree, directory, env={"PYTHONPATH": path}
        )
    return True


if __name__ == "__main__":
    common.main(record)
