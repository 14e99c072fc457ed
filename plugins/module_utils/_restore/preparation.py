# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies a backup to the node, beside what it will replace, while the server runs.

Each file is checked against its checksum as it is copied. A failure removes the copies. An earlier preparation is reused
only if the node has the same places and every copy still has its size.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json
import os
import shutil

from .._backup import location, manifest, streams
from .._backup.contents import ENTRY_BYTES, measure
from .._backup.extract import extract, extract_package
from .._backup.meter import Meter
from .._backup.verify import verify_listing
from .._backup.without_data import REBUILD, is_left_out
from .._errors import FleetError
from .._host import files, links
from .._host.paths import free_space, list_dir, os_path, path_text
from .._host.store import make_dir, replace
from .._runtime.layout import is_below
from .._swap.places import LOST_AND_FOUND, RESTORE_SUFFIX
from .._text import byte_size
from . import history, listing
from .moved_files import keep_point, link_or_copy
from .relocation import GIVEN_PACKAGE
from .states import PREPARED
from .survey import Survey

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    from .._swap.places import Place  # noqa: F401
    from .host import Host  # noqa: F401
    from .record import Record  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Preparation(object):
    """backup: the result of choose()."""

    def __init__(self, backup, record, host):
        # type: (Dict[str, Any], Record, Host) -> None
        self.backup = backup
        self.record = record
        self.host = host
        self.path = os_path(backup["path"])
        self.manifest = backup["manifest"]
        self._data = [os_path(path) for path in self.manifest["data"].values()]

    def plan(self):
        # type: () -> Dict[str, Any]
        """Return the record's fields about the places. Raises FleetError if the data does not fit. Read-only."""
        for path in self._data:
            try:
                location.require_mounted(path_text(path))
            except FleetError as error:
                raise FleetError(error.problem, remedy="mount it, because the data belongs there", **error.facts)
        shortages = {}
        for works_inside in (self.host.prefers_inside, not self.host.prefers_inside):
            places = self._survey(self.path, works_inside)
            shortage = self._shortage(self.path, places)
            if not shortage:
                strict = [place for place in places if not self.host.product.ignores_strangers(place.source)]
                return {
                    "places": [vars(place) for place in places],
                    "works_inside": works_inside,
                    "in_the_way": [os.path.join(place.live, LOST_AND_FOUND) for place in strict],
                }
            shortages[works_inside] = shortage
        raise shortages[True]

    def _may_work_inside(self, source):
        # type: (str) -> bool
        """Return whether the server ignores our files in a directory, or will never see any."""
        if self.host.product.ignores_strangers(source):
            return True
        is_empty = set(list_dir(source)) <= {LOST_AND_FOUND}
        return is_empty and not self.host.current()["running"]

    def _survey(self, listed_in, works_inside):
        # type: (str, bool) -> List[Place]
        types = {}
        for path, entry in listing.entries(listed_in):
            if entry["type"] == "directory" or path in self._data:
                types[path] = entry["type"]
        # The backup's directory is not resolved, because its mount may hang.
        untouched = [links.resolve(self.record.state_dir), os.path.normpath(os_path(self.backup["directory"]))]
        untouched += [os_path(link) for link in sorted(self.manifest["links"])]
        survey = Survey(types, untouched, lambda source: works_inside and self._may_work_inside(source))
        places = survey.places(self._data + self.host.product.superseded_data())
        for place in places:
            place.require_movable()
            if place.source not in types:
                self.host.product.refuse_empty_mount(place.source)
            place.base = self.host.base_of(place, works_inside)
        return places

    def _shortage(self, listed_in, places):
        # type: (str, List[Place]) -> Optional[FleetError]
        """Return the error for a disk that lacks the room for the rest of the restore."""
        other_bytes = self._bytes(listed_in)
        needs = []
        for place in places:
            entries = listing.entries_of(listed_in, place)
            sizes = [entry.get("size", 0) for _path, entry in entries if not is_left_out(self.manifest, entry)]
            other_bytes -= sum(sizes)
            on_disk = min(sum(sizes), self.manifest["allocated_bytes"]) + ENTRY_BYTES * len(sizes)
            needs.append((place.base + RESTORE_SUFFIX, on_disk - measure([place.staged], Meter()).length))
            if not place.can_rename():
                current = measure(place.content(), Meter())
                needs.append((place.base + RESTORE_SUFFIX, current.length))
                needs.append((os.path.join(place.live, ""), sum(sizes) - current.on_disk))
        needs.append((self.record.workspace, other_bytes - measure([self.record.workspace], Meter()).length))
        return shortage_of(needs)

    def _bytes(self, listed_in):
        # type: (str) -> int
        """Return the size of what is copied."""
        if REBUILD not in self.manifest:
            return int(self.manifest["bytes"])
        return sum(entry.get("size", 0) for entry in self._needed_entries(listed_in))

    def _needed_entries(self, listed_in):
        # type: (str) -> List[Dict[str, Any]]
        return [entry for entry in manifest.entries(listed_in) if not is_left_out(self.manifest, entry)]

    def is_usable(self):
        # type: () -> bool
        """Return whether this backup's copies are ready, and none has been moved into place."""
        record = self.record
        if not record.is_about(self.backup) or not record.has(PREPARED):
            return False
        if not os.path.exists(os.path.join(record.workspace, manifest.ENTRIES)):
            return False
        places = self._survey(record.workspace, record["works_inside"])
        if [vars(place) for place in places] != record["places"] or self._shortage(record.workspace, places):
            return False
        for place in places:
            for live, entry in listing.entries_of(record.workspace, place):
                if not listing.is_present(place.staged_path(live), entry):
                    return False
        return True

    def run(self, meter):
        # type: (Meter) -> None
        """Replace any earlier record and its copies."""
        record = self.record
        verify_listing(self.path, self.manifest, meter)
        keep_point(record)
        record.discard()
        fields = dict(self.backup, **self.plan())
        record.save(done=[], notes=[], follows_unfinished=record.is_unfinished(), **fields)
        try:
            history.announce_leftovers(record.state_dir, self.manifest, record.bases())
            record.discard_copies()  # of a restore whose state directory has gone
            self._copy(meter)
        except Exception:
            record.discard_copies()
            record.discard()
            raise
        record.add(PREPARED)

    def _copy(self, meter):
        # type: (Meter) -> None
        workspace = self.record.workspace
        meter.begin("copying and checking the backup", self._bytes(self.path))
        make_dir(os.path.join(workspace, manifest.PACKAGE))
        shutil.copyfile(os.path.join(self.path, manifest.ENTRIES), os.path.join(workspace, manifest.ENTRIES))
        manifest.require_entries(workspace, self.manifest)
        if REBUILD in self.manifest:  # the later steps expect what the list has
            lines = [json.dumps(entry) + "\n" for entry in self._needed_entries(workspace)]
            replace(os.path.join(workspace, manifest.ENTRIES), "".join(lines).encode("ascii"))
        for name in self.manifest["package"]:
            copy = os.path.join(workspace, manifest.PACKAGE, os_path(name))
            if GIVEN_PACKAGE in self.manifest:
                link_or_copy(os_path(self.manifest[GIVEN_PACKAGE]), copy)
            else:
                extract_package(self.path, name, copy, meter)

        for path in self.manifest["configuration"] + self.manifest["supporting"]:
            copy = os.path.join(workspace, manifest.FILES + os_path(path))
            make_dir(os.path.dirname(copy))
            files.remove_entry(copy)
            extract(self.path, os_path(path), copy, meter, omit=self._is_data)
        files.sync_tree(workspace)
        self.host.prepare(workspace)
        for place in self.record.places():
            self._stage(place, meter)

    def _is_data(self, path):
        # type: (str) -> bool
        return any(is_below(os_path(path), top) for top in self._data)

    def _stage(self, place, meter):
        # type: (Place, Meter) -> None
        listing.make_directories(self.record.workspace, [os.path.dirname(place.live)])
        copy = place.staged_path(place.live)
        make_dir(os.path.dirname(copy))
        listed = None
        if REBUILD in self.manifest:
            listed = {path for path, _entry in listing.entries(self.record.workspace)}

        def is_omitted(path):
            # type: (str) -> bool
            if listed is not None and os_path(path) not in listed:
                return True
            return not place.live_path(os_path(path))

        extract(self.path, place.source, copy, meter, omit=is_omitted)


def shortage_of(needs):
    # type: (List[Tuple[str, int]]) -> Optional[FleetError]
    """Return the error for a disk that lacks the room. needs: paths, each with the bytes that it will get."""
    by_device = collections.defaultdict(lambda: streams.RESERVE)  # type: Dict[int, int]
    for path, size in needs:
        by_device[free_space(path)["device"]] += max(0, size)
    for path, size in needs:
        disk = free_space(path)
        if size > 0 and disk["free"] < by_device[disk["device"]]:
            problem = "There is not enough disk space for the restore: {0} has {1} free"
            return FleetError(
                problem.format(path_text(os.path.dirname(path)), byte_size(disk["free"])),
                byte_size(by_device[disk["device"]]) + ", because the current data is kept",
                "free some; or stop the service, and move the current data to another disk",
                reason="space",
            )
    return None
