# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the changes from outside after which a backup may be needed, or be the only copy of some data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import run_state
from .._host.paths import matches, os_path
from .._host.store import read_json
from .._influxdb.formats.integrity import is_internal
from .._influxdb.snapshot import snapshot
from .._node_state import FINDINGS, Evidence, state_of
from .._packages import installed
from .._release import number
from . import container

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def find(state_dir, run):
    # type: (str, Callable[[List[str]], Any]) -> Iterator[Tuple[str, str, str]]
    """Yield the finding id, the problem and its remedy. No API is queried, so the running version is unknown."""
    state = run_state.state(state_dir)
    for product in ("influxdb", "couchdb", "haproxy"):
        changes = [one for one in state["changes"] if one["id"].startswith(product)]
        backups = [os.path.join(state_dir, "backup", one["id"]) for one in changes if one["id"] in state["backups"]]
        if not backups or (product == "influxdb" and (state["join"] or {}).get("phase") == "joined"):
            continue
        defined, is_down = container.state(state_dir) if product != "haproxy" else ("", False)
        if is_down:
            yield "service-not-running", "The container is not running, and may need its saved image", "start it, or roll back"
        found = state_of(Evidence(defined or _installed(backups, run), "", None, "", False, changes, state["backups"]))
        if found.name in ("downgraded", "diverged"):  # an archive install has no package, and so looks removed
            yield FINDINGS[found.name], found.message, found.remedy
        for taken in [one for one in snapshot.finished(backups[-1])[-1:] if _is_only_copy(one.manifest)]:
            problem = "{0} has no shards any more, so {1} may be their only copy".format(
                taken.manifest["dirs"]["data"], taken.path
            )
            yield "data-gone", problem, "mount or restore the directory, unless you moved or dropped the data"


def _installed(backups, run):
    # type: (List[str], Callable[[List[str]], Any]) -> str
    """Return the version of the package that the changes are about. That of InfluxDB 1.x replaces influxdb2."""
    before = read_json(os.path.join(backups[-1], "swap", "before.json"))
    names = [name for name in (before.get("successor"), before.get("package", {}).get("name")) if name]
    versions = (installed.package(name, run)["upstream"] for name in names + ["influxdb"] * (names == ["influxdb2"]))
    return next((number(version) for version in versions if version), "")


def _is_only_copy(manifest):
    # type: (Dict[str, Any]) -> bool
    """An empty server of 1.x creates _internal by itself."""
    if all(is_internal(name) for name in manifest.get("shards", ())):
        return False
    directory = os_path(manifest["dirs"]["data"])
    return all(is_internal(os.path.relpath(path, directory)) for path in matches(directory, "*/*/[0-9]*"))
