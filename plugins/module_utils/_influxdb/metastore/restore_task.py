# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module influxdb_metastore_restore: completes its options from the backup's record, and predicts in check mode.

Without a verified backup, a node that is already migrated is left as it is, and any other is refused.
"""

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
except ImportError:  # Python 2.7 on the node has no typing
    pass


PENDING = ("no-backup", "running", "metastore-stale")
"""The refusals that the earlier tasks of a playbook remove, but not in check mode."""


def restore(params, run_command, clock, check_mode=False, proc="/proc"):
    # type: (Dict[str, Any], Callable[..., Any], Callable[[], float], bool, str) -> Dict[str, Any]
    """Return the module's result. On a FleetError, the meta directory is unchanged."""
    started = clock()
    meta = os_path(params["meta_dir"])
    if not os.path.isdir(meta):
        raise FleetError("There is no directory {0}".format(path_text(meta)), remedy="correct meta_dir")
    options = _completed(params, meta)
    if options is None and is_migrated(meta):
        return _result_without_restore(meta, changed=False)

    try:
        if options is None:
            raise _no_backup(params["backup"] or "The option backup")
        operation = Restore(options, run_command, clock)
        if operation.is_restored():
            return operation.result(changed=False, started=started)
        operation.refuse(proc)
    except FleetError as error:
        if not check_mode or not _is_pending(error, meta):
            raise
        warning = problem_of(error) + ". Check mode assumes that an earlier task changes that"
        return dict(_result_without_restore(meta, changed=True), warnings=[warning])

    if not check_mode:
        operation.perform()
    return operation.result(changed=True, started=started)


def _is_pending(error, meta):
    # type: (FleetError, str) -> bool
    """Return whether an earlier task would remove a refusal, on a node that still has its raft.db."""
    return error.facts.get("reason") in PENDING and os.path.isfile(os.path.join(meta, RAFT))


def _result_without_restore(meta, changed):
    # type: (str, bool) -> Dict[str, Any]
    return {
        "sha256": None,
        "kept": None,
        "counts": None,
        "restored_at": None,
        "path": path_text(os.path.join(meta, META_DB)),
        "seconds": 0.0,
        "changed": changed,
    }


def _completed(params, meta):
    # type: (Dict[str, Any], str) -> Optional[Dict[str, Any]]
    """Return the options with their defaults, or None if there is no verified backup.

    The option backup is either the dest of influxdb_metastore_backup, or the file in one of its attempts.
    """
    path = os_path(params["backup"] or "")
    if os.path.isfile(path):  # DEST/attempt-N/meta.NN
        dest = os.path.dirname(os.path.dirname(path))
    else:
        dest = path
    record = {}  # type: Dict[str, Any]
    if os.path.isdir(dest):
        record = read_json(os.path.join(dest, MARKER))
    if record and dest == path:
        path = os.path.join(dest, record["attempt"], record["file"])
    if not os.path.isfile(path):
        return None

    owner = os.stat(meta)
    defaults = {
        "sha256": record.get("sha256"),
        "raft_sha256": record.get("raft_sha256"),
        "keep": os.path.dirname(path) + "-original",
        "owner": str(owner.st_uid),
        "group": str(owner.st_gid),
    }
    completed = {name: params[name] or default for name, default in defaults.items()}
    if not all(completed.values()):  # neither the options nor a record have the digests
        return None
    return dict(params, backup=path_text(path), **completed)


def _no_backup(path):
    # type: (str) -> FleetError
    return FleetError(
        "{0} holds no verified backup".format(path_text(path)),
        "the dest of influxdb_metastore_backup, whose record shows that the backup is current",
        "correct backup, or run that module while the old version serves",
        reason="no-backup",
    )
