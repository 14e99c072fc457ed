# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module influxdb_metastore_restore: completes its options from the backup's record, and predicts in check mode."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError, problem_of
from ..._host.paths import os_path, path_text
from ..._host.store import read_json
from ..storage.backup import MARKER
from .backup import META_DB, RAFT, is_migrated
from .restore import Restore

try:
    from typing import Any, Callable, Dict, Optional  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


PENDING = ("no-backup", "running", "metastore-stale")
"""The refusals that the earlier tasks of a playbook remove, but not in check mode."""


def restore(params, run_command, clock, check_mode=False, proc="/proc"):
    # type: (Found, Callable[..., Any], Callable[[], float], bool, str) -> Found
    """Return the module's result. On a FleetError, the meta directory is unchanged."""
    started, meta = clock(), os_path(params["meta_dir"])
    unknown = dict(
        dict.fromkeys(("sha256", "kept", "counts", "restored_at")),
        path=path_text(os.path.join(meta, META_DB)),
        seconds=0.0,
    )
    if not os.path.isdir(meta):
        raise FleetError("There is no directory {0}".format(path_text(meta)), remedy="correct meta_dir")
    options = _completed(params, meta)
    if options is None and is_migrated(meta):
        return dict(unknown, changed=False)
    try:
        if options is None:
            raise _no_backup(params["backup"] or "The option backup")
        work = Restore(options, run_command, clock)
        if work.is_restored():
            return work.result(False, started)
        work.refuse(proc)
    except FleetError as error:
        if not (check_mode and error.facts.get("reason") in PENDING and os.path.isfile(os.path.join(meta, RAFT))):
            raise
        return dict(
            unknown,
            changed=True,
            warnings=[problem_of(error) + ". Check mode assumes that an earlier task changes that"],
        )
    if not check_mode:
        work.perform()
    return work.result(True, started)


def _completed(params, meta):
    # type: (Found, str) -> Optional[Found]
    """Return all options, or None if there is no verified backup. backup is the dest of a backup, or the file in one of its attempts."""
    path = os_path(params["backup"] or "")
    dest = os.path.dirname(os.path.dirname(path)) if os.path.isfile(path) else path
    note = read_json(os.path.join(dest, MARKER)) if os.path.isdir(dest) else {}
    if note and dest == path:
        path = os.path.join(dest, note["attempt"], note["file"])
    if not os.path.isfile(path):
        return None
    owner = os.stat(meta)
    defaults = {
        "sha256": note.get("sha256"),
        "raft_sha256": note.get("raft_sha256"),
        "keep": os.path.dirname(path) + "-original",
        "owner": str(owner.st_uid),
        "group": str(owner.st_gid),
    }
    given = {name: params[name] or default for name, default in defaults.items()}
    return dict(params, backup=path_text(path), **given) if all(given.values()) else None


def _no_backup(path):
    # type: (str) -> FleetError
    return FleetError(
        "{0} holds no verified backup".format(path_text(path)),
        "the dest of influxdb_metastore_backup, whose record shows that the backup is current",
        "correct backup, or run that module while the old version serves",
        reason="no-backup",
    )
