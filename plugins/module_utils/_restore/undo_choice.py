# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the restore to undo, and describes the server before it as if that were a backup. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._backup.records import Manifest  # noqa: F401
from .._errors import FleetError, name_list
from .._host import latest, run_state, undo_points
from .._host.paths import os_path, path_text
from .._host.undo_points import UNDO, Points
from .._product_names import AMBIGUOUS, how_to_choose, labels, product_of
from .._release import number
from .moved_files import MovedFiles
from .products.registry import PRODUCTS
from .record import Record  # noqa: F401
from .records import Backup  # noqa: F401
from .states import BEGUN, SET_ASIDE, STARTED

USE_BACKUP = "restore a backup instead, with fleet_backup_dir and another fleet_backup_name or none"
_ENDING = re.compile(r"(?:\.[a-z]+)*$")


def requested_name(options, state_dir):
    # type: (dict[str, t.Any], str) -> str
    """Return the name of the undo that a call asks for or resumes, or "" if it is about a backup."""
    name = options["name"] or (run_state.unfinished_restore(state_dir) or {}).get("name")
    return str(name) if undo_points.is_undo(name) else ""


def choose(name, product, record):
    # type: (str, str, Record) -> Backup
    """Return the backup of an undo, and let the record select its product. Raises FleetError if there can be none."""
    product = product or _only_product(record)
    record.select(product)
    if record.is_under_way() and UNDO in record.fields.get("manifest", {}):
        if record.fields["name"] != name:
            remedy = "finish it first, with -e fleet_backup_name=" + record.fields["name"]
            raise FleetError("Another undo is unfinished", remedy=remedy, reason="unfinished")
        return record.backup()

    points = Points(record.state_dir, product)
    named = dict(points.named())
    if record.is_unfinished() and not _is_data_aside(record, points):
        problem = "The unfinished restore has not moved the data aside, or has begun to put it back"
        raise FleetError(problem, remedy="finish it first, without fleet_backup_name", reason="unfinished")
    if name not in named:
        recorded = "fewer restores" if named else "no restore"
        problem = "There is nothing to undo: {0} records {1}".format(path_text(record.state_dir), recorded)
        raise FleetError(problem, remedy=_alternatives(points, name), reason="nothing-to-undo")
    point = named[name]
    if not point["is_undone"]:
        _require_whole(points, name, point, record)
    return {
        "name": name,
        "directory": point["directory"],
        "path": path_text(MovedFiles(record, point).saved),
        "manifest": _manifest(name, point, points),
        "backups": [],
        "incomplete": [],
    }


def _only_product(record):
    # type: (Record) -> str
    if record.is_unfinished() and record.fields:
        return latest.restored_product(record.fields)
    known = sorted({product_of(name) for name in PRODUCTS})
    products = [product for product in known if Points(record.state_dir, product).points]
    if len(products) > 1:
        problem = "Both {0} have been restored on this host".format(labels(products))
        raise FleetError(problem, remedy=how_to_choose(products), reason=AMBIGUOUS)
    return products[0] if products else ""


def _is_data_aside(record, points):
    # type: (Record, Points) -> bool
    """Return whether an undo can take over from an unfinished restore."""
    if record.is_returning() or not points.points:
        return False
    if record.has(BEGUN) and not record.fields["follows_unfinished"]:
        return record.has(SET_ASIDE)
    was_undoing = undo_points.is_undo((run_state.unfinished_restore(record.state_dir) or {}).get("name"))
    return bool(points.points[-1]["is_open"] or record.has(STARTED) or was_undoing)


def _require_whole(points, name, point, record):
    # type: (Points, str, dict[str, t.Any], Record) -> None
    refused = "The restore of {name} cannot be undone: ".format(**point["manifest"])
    alternatives = _alternatives(points, name)
    if point["obstacle"]:
        raise FleetError(refused + point["obstacle"], remedy=alternatives, reason="not-undoable")
    missing = MovedFiles(record, point).missing()
    if missing:
        problem = "{0}{1} was removed or changed since".format(refused, missing)
        remedy = "mount its disk or put it back, unless dbfleet.upgrade.cleanup has removed it; or " + alternatives
        raise FleetError(problem, remedy=remedy, reason="altered")
    for later_name, later in points.named():
        if later is point:
            break
        if not later["is_undone"] and undo_points.moves_further_data(later, point):
            problem = refused + "a later restore has moved other data aside"
            remedy = "undo that one first, with -e fleet_backup_name=" + later_name
            raise FleetError(problem, remedy=remedy, reason="not-undoable")


def _alternatives(points, name):
    # type: (Points, str) -> str
    point = dict(points.named()).get(name, {})
    others = [offer for offer in points.offers() if offer["time"] != point.get("stopped_at")]
    if not others:
        return USE_BACKUP
    choices = ["-e fleet_backup_name={name} for the server before {backup}".format(**offer) for offer in others]
    return "pass " + name_list(choices)


def _manifest(name, point, points):
    # type: (str, dict[str, t.Any], Points) -> Manifest
    restored = point["manifest"]
    former = point["former"]
    version = former["served_version"] if former["serves"] else ""
    server = dict(restored["server"], package={"name": former["package"], "version": former["version"]})
    server["ready"] = dict(server["ready"], version=version)
    ending = _ENDING.findall(restored["package"][0])[0]
    kept = [path_text(path) for path in point["kept"]]
    names = [other_name for other_name, other in points.named() if other is point]
    return {
        UNDO: {
            "time": point["stopped_at"],
            "backups": sorted(set(point["backups"].values()) | {restored["name"]}),
            "served": former["serves"],
            "is_shared": point["is_shared"],
            "furthest": names[-1],
        },
        "format": restored["format"],
        "name": name,
        "product": restored["product"],
        "version": version or number(former["version"]),
        "host": restored["host"],
        "hostname": restored["hostname"],
        "began": point["stopped_at"],
        "data": restored["data"],
        "configuration": [path_text(path) for path in point["saved"] if path not in point["kept"]],
        "supporting": kept,
        "absent": [],
        "links": _current_links(point),
        "package": ["{0}_{1}{2}".format(os.path.basename(former["package"]), former["version"], ending)],
        "server": server,
        "allocated_bytes": 0,
        "sha256": "{0} {1!r}".format(name, point["stopped_at"]),
    }


def _current_links(point):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the backup's links that stay as they are now, which are those that the restore has not replaced."""
    links = {}
    for link in point["manifest"]["links"]:
        if os.path.islink(os_path(link)) and link + point["suffix"] not in point["aside"]:
            links[link] = path_text(os.readlink(os_path(link)))
    return links
