# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a release in tests/fixtures/released/COMMIT: make record-release COMMIT=...

interface.txt lists the public names that no other recorded release has. release_state.py writes the other files.
A new release also gets its entry in changelogs/changelog.yaml, and galaxy.yml moves on to the next version.
"""

import os
import re
import sys
import tempfile
from datetime import date
from pathlib import Path

import common
import finding_ids
import interfaces
import yaml

RELEASED = common.REPOSITORY / "tests" / "fixtures" / "released"


def write_manifest(tree, directory):
    ids = finding_ids.Source(tree).declared | finding_ids.documented(tree)
    names = interfaces.names(tree) | {f"finding {id_}" for id_ in ids}
    for file in RELEASED.glob("*/interface.txt"):
        if file.parent != directory:
            names -= set(file.read_text(encoding="utf-8").splitlines())
    (directory / "interface.txt").write_text("".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")


class IndentedDumper(yaml.SafeDumper):
    """Indents lists, as yamllint requires."""

    def increase_indent(self, flow=False, indentless=False):
        return super().increase_indent(flow, False)


def write_yaml(file, data):
    text = yaml.dump(data, Dumper=IndentedDumper, explicit_start=True, width=120, allow_unicode=True)
    file.write_text(text, encoding="utf-8")


def history_with(root, tree, commit):
    """Return the changelog's data with the release in `tree`. Refuse a version that another release has."""
    history = interfaces.load_yaml((root / "changelogs" / "changelog.yaml").read_bytes())
    version = interfaces.version(tree)
    if version in history["releases"]:
        raise common.ToolError(f"{commit} calls itself {version}, as an earlier release does; raise it in galaxy.yml")
    changes, summaries = {}, []
    for file in sorted(tree.glob("changelogs/fragments/*.yml")):
        for section, entries in interfaces.load_yaml(file.read_bytes()).items():
            if section == "release_summary":
                summaries.append(entries)
            elif section != "trivial":
                changes.setdefault(section, []).extend(entries)
    if summaries:
        changes["release_summary"] = " ".join(summaries)
    history["releases"][version] = {"changes": changes, "release_date": date.today().isoformat()}
    return history


def start_next_version(root, tree, history):
    """Save the history, drop the released entries from the fragments, and raise the minor version."""
    write_yaml(root / "changelogs" / "changelog.yaml", history)
    for released in tree.glob("changelogs/fragments/*.yml"):
        file = root / released.relative_to(tree)
        if not file.exists():
            continue
        old, current = (interfaces.load_yaml(path.read_bytes()) for path in (released, file))
        current.pop("release_summary", None)
        added = {key: [entry for entry in current[key] if entry not in old.get(key, [])] for key in current}
        if any(added.values()):
            write_yaml(file, {key: entries for key, entries in added.items() if entries})
        else:
            file.unlink()
    if interfaces.version(root) == interfaces.version(tree):
        major, minor, _patch = interfaces.version_key(interfaces.version(tree))
        galaxy = root / "galaxy.yml"
        text = re.sub(r"(?m)^version: .*", f"version: {major}.{minor + 1}.0", galaxy.read_text(encoding="utf-8"))
        galaxy.write_text(text, encoding="utf-8")


def is_committed(directory):
    return bool(common.output("git", "ls-files", directory, cwd=common.REPOSITORY))


def record():
    if len(sys.argv) != 2:
        raise common.ToolError("usage: make record-release COMMIT=COMMIT_OR_TAG")
    with tempfile.TemporaryDirectory() as scratch:
        tree, archive = Path(scratch, "ansible_collections/dbfleet/upgrade"), Path(scratch, "release.tar")
        tree.mkdir(parents=True)
        common.run("git", "archive", "--output", archive, sys.argv[1], cwd=common.REPOSITORY)
        common.run("tar", "-xf", archive, "-C", tree)
        directory = RELEASED / sys.argv[1]
        # Recording a committed release again only rewrites its fixtures.
        history = None if is_committed(directory) else history_with(common.REPOSITORY, tree, sys.argv[1])
        directory.mkdir(parents=True, exist_ok=True)
        write_manifest(tree, directory)
        path = os.pathsep.join([scratch, str(common.REPOSITORY / "tests" / "lab")])
        # The release's own copy knows its private names.
        common.run(sys.executable, tree / "tests/tools/release_state.py", tree, directory, env={"PYTHONPATH": path})
        if history:
            start_next_version(common.REPOSITORY, tree, history)
    return True


if __name__ == "__main__":
    common.main(record)
