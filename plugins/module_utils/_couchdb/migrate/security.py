# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a database's security object, which replication does not carry."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..api import pair
from ..compare.metadata import effective_security
from . import finish_marker
from .metadata_copy import not_stored

SPEC = pair.spec(parallel=10, force=finish_marker.FORCE)


def copy(params, connect, check_mode):
    # type: (dict[str, t.Any], pair.Connect, bool) -> dict[str, t.Any]
    """Return the result of couchdb_security."""
    return pair.for_each(params, lambda options, _report: _copy_for_database(options, connect, check_mode))


def _copy_for_database(params, connect, check_mode):
    # type: (dict[str, t.Any], pair.Connect, bool) -> dict[str, t.Any]
    source = connect(params["source"])
    target = connect(params["target"])
    databases = pair.databases(params)
    current = target.security(databases.target)
    wanted = source.security(databases.source)
    changed = current != wanted
    if changed and not params.get("force"):
        finish_marker.require_unfinished(source, target, databases)
    if changed and not check_mode:
        target.set_security(databases.target, wanted)
        stored = target.security(databases.target)
        if effective_security(stored) != effective_security(wanted):
            raise not_stored(target, databases.target, ["_security"])
    return {"changed": changed, "security": wanted, "diff": {"before": current, "after": wanted}}
