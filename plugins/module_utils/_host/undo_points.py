# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restores of a product that can be undone: undo-PRODUCT.json in the state directory.

A point is the server as it was before a restore. The backup name "undo" stands for the last one, "undo-2" for the one
before it, and so on. An undo only marks points, so a name keeps its meaning until the next restore. Each point has:

    manifest, directory, places, mounts, suffix, former, saved, kept, stopped_at   from _restore/record.py
    former_state the logins and the retention of that server, or None
    aside        the paths to which the restore has moved files
    backups      the names of the backups that have replaced the server, by the time of their stop
    obstacle     why the server cannot be put back, or ""
    is_open      the restore is unfinished. One that follows it moves no data of value, and shares its point
    is_shared    several restores have led away from it
    is_listed    its files are listed (_restore/moved_files.py)
    is_undone

The latest restore's record is always applied on reading. That also covers a restore of 0.6.0, which kept no points.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t
from . import latest
from .paths import os_path
from .store import read_json, write_json

Point = t.Dict[str, t.Any]

UNDO = "undo"  # type: t.Final
_NAME = re.compile(r"undo(?:-[1-9]\d*)?\Z")
_FROM_RECORD = ("manifest", "directory", "places", "mounts", "suffix", "stopped_at")

NOT_INSTALLED = "there is no former package or container"
NO_DATA = "there is no former data"
_MIXED = "the restore began on the files of an interrupted one"


def is_undo(name):
    # type: (t.Optional[str]) -> bool
    """Return whether a backup name asks for an undo."""
    return bool(name and _NAME.match(name))


def name_at(position):
    # type: (int) -> str
    """Return the backup name that undoes the last so many restores."""
    if position == 1:
        return UNDO
    return "{0}-{1}".format(UNDO, position)


def is_empty(former, manifest, has_data):
    # type: (t.Mapping[str, t.Any], t.Mapping[str, t.Any], bool) -> bool
    """Return whether a server has nothing to return to. has_data: at the backup's paths.

    One that runs, or has another package than the backup, may have its data at other paths.
    """
    has_same_package = former["package"] in ("", manifest["server"]["package"]["name"])
    return not has_data and has_same_package and not former["running"]


def moves_further_data(later, point):
    # type: (dict[str, t.Any], Point) -> bool
    """Return whether a later restore, or its point, has moved data that the point's own restore had left in place."""
    own = [place["live"] for place in point["places"]]
    data = [os_path(path) for path in later["manifest"]["data"].values()]
    for place in later["places"]:
        is_further = place["source"] in data and place["live"] not in own
        if is_further and os.path.exists(os_path(place["base"] + later["suffix"])):
            return True
    return False


class Points(object):
    """points: oldest first."""

    def __init__(self, state_dir, product):
        # type: (str, str) -> None
        self._path = os.path.join(state_dir, "undo-{0}.json".format(product))
        stored = read_json(self._path)
        self.points = stored.get("points", [])  # type: list[Point]
        # The time of the stop of the last finished restore or undo that is applied.
        self._applied = stored.get("applied")
        # The server whose files an unfinished restore or undo has left whole. Its container may be gone by now.
        self._stopped_server = stored.get("stopped_server")
        self._apply(latest.restore(state_dir, product).read())

    def save(self):
        # type: () -> None
        content = {"points": self.points, "applied": self._applied, "stopped_server": self._stopped_server}
        write_json(self._path, content, durable=True)

    def named(self):
        # type: () -> list[tuple[str, Point]]
        """Return each backup name with its point, the last restore first. A shared point can have several."""
        points = []  # type: list[Point]
        for point in reversed(self.points):
            points += [point] * max(1, len(point["backups"]))
        return [(name_at(position), point) for position, point in enumerate(points, 1)]

    def stopped_at(self, moment):
        # type: (float) -> Point
        return next(point for point in self.points if point["stopped_at"] == moment)

    def offers(self):
        # type: () -> list[dict[str, t.Any]]
        """Describe the points that can be put back, the last first. Single files are not checked."""
        offers = []  # type: list[dict[str, t.Any]]
        for name, point in self.named():
            is_repeated = any(offer["time"] == point["stopped_at"] for offer in offers)
            if not is_repeated and _is_available(point):
                offers.append(_offer(name, point))
        return offers

    def _apply(self, record):
        # type: (dict[str, t.Any]) -> None
        done = record.get("done", ())
        if "begun" not in done or record.get("failure") or record["stopped_at"] == self._applied:
            return
        if UNDO in record["manifest"]:
            self._apply_undo(record)
        else:
            self._apply_restore(record)
        if "started" in done:
            self._applied = record["stopped_at"]
            self._stopped_server = None

    def _apply_undo(self, record):
        # type: (dict[str, t.Any]) -> None
        if "replaced" in record["done"]:
            for point in reversed(self.points):
                point.update(is_undone=True, is_open=False)
                self._stopped_server = point["former"]
                if point["stopped_at"] == record["manifest"][UNDO]["time"]:
                    break
        elif "saved" in record["done"]:
            self._stopped_server = None
        elif not record["follows_unfinished"]:
            self._stopped_server = record["former"]

    def _apply_restore(self, record):
        # type: (dict[str, t.Any]) -> None
        self.points = [point for point in self.points if not point["is_undone"]]
        if self.points and self.points[-1]["stopped_at"] == record["stopped_at"]:
            self.points.pop()  # it was stored while the restore was unfinished
        done = record["done"]
        if record["follows_unfinished"] and self.points and self.points[-1]["is_open"]:
            point = self.points[-1]
            self._stopped_server = None
            if moves_further_data(record, point):
                point["obstacle"] = "two restores have each moved a part of the data"
        elif "saved" in done:
            point = self._new_point(record)
            self._add(point)
        else:
            if not record["follows_unfinished"]:
                self._stopped_server = record["former"]
            return
        point["is_open"] = "started" not in done
        point["is_shared"] = record["follows_unfinished"]
        if "replaced" in done:
            point["backups"][str(int(record["stopped_at"] * 1000))] = record["name"]

    def _add(self, point):
        # type: (Point) -> None
        for earlier in self.points:
            if set(earlier["aside"]) & set(point["aside"]):  # a suffix is used again only after its files have gone
                earlier["obstacle"] = "the files that the restore moved aside were removed"
        self.points.append(point)

    def _new_point(self, record):
        # type: (dict[str, t.Any]) -> Point
        point = {key: record[key] for key in _FROM_RECORD + ("saved", "kept", "former")}
        if record["follows_unfinished"] and self._stopped_server:
            point["former"] = dict(self._stopped_server, package_path=record["former"]["package_path"])
        moved = record.get("aside")
        if moved is None:
            moved = [path for path in record["destinations"] if os.path.lexists(os_path(path))]
        point["aside"] = [path for path in moved if path.endswith(record["suffix"])]
        point["obstacle"] = self._obstacle(record, point)
        return dict(point, former_state=record.get("former_state"), backups={}, is_listed=False, is_undone=False)

    def _obstacle(self, record, point):
        # type: (dict[str, t.Any], Point) -> str
        if record["manifest"].get("rebuild"):
            return "it was a rebuild of one member, whose former files may have documents that were purged since"
        if "set_aside" not in record["done"]:
            return "the restore was interrupted while it moved the data aside"
        if record["follows_unfinished"] and not self._stopped_server:
            return _MIXED
        has_data = len(point["aside"]) > 1  # one path has the configuration
        if is_empty(point["former"], point["manifest"], has_data):
            return NO_DATA
        if not point["former"]["package"]:
            return NOT_INSTALLED
        return ""


def _offer(name, point):
    # type: (str, Point) -> dict[str, t.Any]
    manifest = point["manifest"]
    return {
        "name": name,
        "backup": manifest["name"],
        "product": manifest["product"],
        "members": sorted(manifest["server"]["members"]),
        "time": point["stopped_at"],
        "aside": point["aside"],
    }


def _is_available(point):
    # type: (Point) -> bool
    if point["is_undone"] or point["obstacle"]:
        return False
    return all(os.path.lexists(os_path(path)) for path in point["aside"])
