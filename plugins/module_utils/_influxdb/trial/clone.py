# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones the directories of a running server as its next start would find them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host import files
from ..._host.command import run_command
from ..._host.paths import move_matches_aside, os_path, path_text
from ..formats.shards import is_skipped_link
from ..snapshot import snapshot
from ..snapshot.mirror import Mirror
from ..snapshot.options import FILES
from ..swap.swap_hooks import reindex_for
from ..v2 import store
from ..v2.downgrade import derived_store, earlier_store, revert
from ..v2.running_tasks import RUNS


def clone(source, target, unneeded, around_wal):
    # type: (dict[str, str], dict[str, str], set[str], t.Any) -> None
    """Mirror the parts of a running server that are directories.

    unneeded: shards to leave out. around_wal: a context manager for the last pass over the WAL, or None.
    """
    parts = [part for part in snapshot.parts_of(source) if part not in FILES]
    mirrors = {part: _mirror_of(part, source[part], target[part], unneeded) for part in parts}
    for part in parts:
        mirrors[part].sync(live=True)
    # The second pass copies only what changed during the first, so it is close to one moment.
    for part in parts:
        if part == "wal" and around_wal:
            with around_wal:
                mirrors[part].sync(live=True)
        else:
            mirrors[part].sync(live=True)


def _mirror_of(part, source, target, unneeded):
    # type: (str, str, str, set[str]) -> Mirror
    """Return a mirror without the unneeded shards, and without the symbolic links that a start would ignore."""

    def omit(path):
        # type: (str) -> bool
        if path_text(path) in unneeded:
            return True
        return part == "data" and is_skipped_link(source, path)

    return Mirror(source, target, omit=omit)


def clone_bolt(source, target, params):
    # type: (str, str, dict[str, t.Any]) -> None
    """Copy the bolt file of 2.x without what would reach other hosts. For a rollback, give it the earlier schema."""
    content = store.Store(source, whole=True)
    owner = files.ownership(source)
    # Task runs resume in spite of no-tasks.
    for bucket in (store.SCRAPERS, RUNS):
        content.root.get(bucket, {}).clear()
    if params["earlier_bolt"]:
        revert(content, earlier_store(os_path(params["earlier_bolt"])), params["token"])
    elif params.get("downgrade_to"):
        revert(content, derived_store(os_path(params["bolt_path"]), params["downgrade_to"]), params["token"])
    content.write(target, (owner["uid"], owner["gid"], owner["mode"]))


def downgrade(source, target, params, programs):
    # type: (dict[str, str], dict[str, str], dict[str, t.Any], str) -> None
    """Treat a clone as the rollback of node_swap treats the data. For the trial of an upgrade, this does nothing.

    programs: the directory of the old version's binaries.
    """
    clone_by_source = {source[part]: target[part] for part in source}
    for leftover in params["left_by_new"]:
        source_dir = os_path(leftover["folder"]).rstrip(os.sep)
        move_matches_aside(clone_by_source[source_dir], leftover["pattern"])

    def run_old_program(argv):
        # type: (list[str]) -> t.Any
        return run_command([os.path.join(programs, argv[0])] + argv[1:])

    if params["storage"]:
        storage = dict(params["storage"], data_dir=path_text(target["data"]), wal_dir=path_text(target["wal"]))
        reindex = reindex_for(storage, run_old_program)
        reindex.run(lambda _note: None)
