# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones the directories of a running server as its next start would find them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host import files
from ..._host.command import run_command
from ..._host.paths import move_matches_aside, os_path, path_text
from ..formats.shards import is_skipped_link
from ..snapshot import snapshot
from ..snapshot.mirror import Mirror
from ..swap.swap_hooks import reindex_for
from ..v2 import store
from ..v2.downgrade import apply_field_logs, earlier_store, revert

try:
    from typing import Any, Dict, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def clone(source, target, unneeded, around_wal):
    # type: (Dict[str, str], Dict[str, str], Set[str], Any) -> None
    """The second pass copies only what changed during the first, so it is close to one moment.

    unneeded: shards to leave out. around_wal: a context manager for the second pass over the WAL.
    """

    def mirror(part):
        # type: (str) -> Mirror
        def omit(path):
            # type: (str) -> bool
            return path_text(path) in unneeded or (part == "data" and is_skipped_link(source[part], path))

        return Mirror(source[part], target[part], omit=omit)

    mirrors = [mirror(part) for part in snapshot.parts_of(source) if part not in snapshot.FILES]
    for one in mirrors:
        one.sync(live=True)
    with around_wal:
        mirrors[0].sync(live=True)
    for one in mirrors[1:]:
        one.sync(live=True)


def clone_bolt(source, target, params):
    # type: (str, str, Dict[str, Any]) -> None
    """Leave out what would reach other hosts: scrapers, and task runs, which resume in spite of no-tasks. A rollback gets its schema."""
    content, owner = store.Store(source, whole=True), files.ownership(source)
    for bucket in (store.SCRAPERS, b"taskRunsv1"):
        content.root.get(bucket, {}).clear()
    if params["earlier_bolt"]:
        revert(content, earlier_store(os_path(params["earlier_bolt"])), params["token"])
    content.write(target, (owner["uid"], owner["gid"], owner["mode"]))


def downgrade(source, target, params, programs):
    # type: (Dict[str, str], Dict[str, str], Dict[str, Any], str) -> None
    """Treat a clone as the rollback of node_swap treats the data. programs: the directory of the old version's binaries."""
    cloned = {source[part]: target[part] for part in source}
    for one in params["left_by_new"]:
        move_matches_aside(cloned[os_path(one["folder"]).rstrip(os.sep)], one["pattern"])
    if params["earlier_bolt"]:
        apply_field_logs(target["data"], os.path.dirname(os_path(params["earlier_bolt"])))
    if params["storage"]:
        storage = dict(params["storage"], data_dir=path_text(target["data"]), wal_dir=path_text(target["wal"]))
        reindex_for(storage, lambda argv: run_command([os.path.join(programs, argv[0])] + argv[1:])).run(
            lambda _note: None
        )
