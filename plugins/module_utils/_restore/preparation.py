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

from .. import _annotations as t  # noqa: F401
from .._backup import location, manifest, streams
from .._backup.contents import ENTRY_BYTES, measure
from .._backup.extract import extract, extract_package
from .._backup.job import bounded
from .._backup.meter import Meter
from .._backup.verify import verify_listing
from .._backup.without_data import REBUILD, is_left_out
from .._errors import FleetError
from .._host import files, links
from .._host.paths import free_space, list_dir, os_path, path_text
from .._host.store import make_dir, replace
from .._swap.places import (
    LOST_AND_FOUND,
    RESTORE_SUFFIX,
    Place,  # noqa: F401
)
from .._text import byte_size
from . import history, listing, relocation, serving
from .file_survey import survey_files
from .host import Host  # noqa: F401
from .moved_files import keep_point, link_or_copy
from .procedure import Work  # noqa: F401
from .record import Record  # noqa: F401
from .records import Files, Stored  # noqa: F401
from .relocation import GIVEN_PACKAGE
from .server_files import BackupFiles
from .states import BEGUN, PREPARED, SAVED, STARTING
from .survey import Survey

CHECK_SECONDS = 600


def check(work, also=lambda _files: None):
    # type: (Work, t.Callable[[BackupFiles], t.Any]) -> Files
    """Raise FleetError if the preparation would, or a further check of the backup does. Read-only."""
    path = os_path(work.backup["path"])

    def read():
        # type: () -> Files
        with location.watching(path):
            found = survey_files(path, work.manifest)
            if GIVEN_PACKAGE not in work.manifest:  # that one is not on the node yet
                work.host.require_installable(path)
            _plan(work)
            also(BackupFiles(work.manifest, path))
        return found

    relocation.require_vacant(work.manifest, work.host)
    return bounded(read, work.backup["directory"], CHECK_SECONDS)


def provide_copies(work, is_lost=False):
    # type: (Work, bool) -> None
    """Copy the backup, unless an earlier call has. is_lost: files that it has placed are known to be gone."""
    record = work.record
    is_resumed = record.is_resumed_by(work.backup)
    starts_over = work.options["again"] and record.has(STARTING)  # even a start that timed out may have led to writes
    if is_resumed and record.has(SAVED) and not (starts_over or is_lost or _has_lost_data(record)):
        return
    if record.has(SAVED) or not _is_usable(work):
        with location.watching(os_path(work.backup["path"])):
            verify_listing(os_path(work.backup["path"]), work.manifest, work.meter)
            prepare_from_scratch(work, lambda: _plan(work), _copy)
    elif not is_resumed and record.has(BEGUN):  # the server may have changed since
        record.save({"done": [PREPARED], "failure": None})


def prepare_from_scratch(work, plan, copy):
    # type: (Work, t.Callable[[], Stored], t.Callable[[Work], None]) -> None
    """Replace any earlier record and its copies. plan() returns the fields about the places."""
    record = work.record
    former_state = record.fields.get("former_state") if record.is_unfinished() else None  # its files have moved
    keep_point(record)
    record.discard()
    fields = plan()  # now, because the earlier copies took space
    fields.update(work.backup)  # type: ignore[typeddict-item]
    fields.update({"done": [], "notes": [], "follows_unfinished": record.is_unfinished(), "former_state": former_state})
    record.save(fields)
    try:
        history.announce_leftovers(record.state_dir, work.manifest, record.bases())
        record.discard_copies()  # of a restore whose state directory has gone
        copy(work)
    except Exception:
        record.discard_copies()
        record.discard()
        raise
    record.add(PREPARED)


def _has_lost_data(record):
    # type: (Record) -> bool
    """Return whether restored data was removed during an interruption. The server would start empty."""
    if not record.awaits_start():
        return False
    if not record.has(STARTING):
        return bool(listing.first_missing(record.workspace, record.places()))
    return serving.was_emptied(record)


def _is_usable(work):
    # type: (Work) -> bool
    """Return whether this backup's copies are ready, and none has been moved into place."""
    record = work.record
    if not record.is_about(work.backup) or not record.has(PREPARED):
        return False
    if not os.path.exists(os.path.join(record.workspace, manifest.ENTRIES)):
        return False
    places = _survey(work, record.workspace, record.fields["works_inside"])
    if [vars(place) for place in places] != record.fields["places"] or _shortage(work, record.workspace, places):
        return False
    for place in places:
        for live, entry in listing.entries_of(record.workspace, place):
            if not listing.is_present(place.staged_path(live), entry):
                return False
    return True


# The places


def _plan(work):
    # type: (Work) -> Stored
    """Return the record's fields about the places. Raises FleetError if the data does not fit. Read-only."""
    host = work.host
    for path in host.product.data.values():
        try:
            location.require_mounted(path_text(path))
        except FleetError as error:
            raise FleetError(error.problem, remedy="mount it, because the data belongs there", **error.facts)
    backup = os_path(work.backup["path"])
    shortages = {}
    for works_inside in (host.prefers_inside, not host.prefers_inside):
        places = _survey(work, backup, works_inside)
        shortage = _shortage(work, backup, places)
        if not shortage:
            strict = [place for place in places if not host.product.ignores_strangers(place.source)]
            return {
                "places": [vars(place) for place in places],
                "works_inside": works_inside,
                "in_the_way": [os.path.join(place.live, LOST_AND_FOUND) for place in strict],
            }
        shortages[works_inside] = shortage
    raise shortages[True]


def _survey(work, listed_in, works_inside):
    # type: (Work, str, bool) -> list[Place]
    product = work.host.product
    data = list(product.data.values())
    types = {}
    for path, entry in listing.entries(listed_in):
        if entry["type"] == "directory" or path in data:
            types[path] = entry["type"]
    # The backup's directory is not resolved, because its mount may hang.
    untouched = [links.resolve(work.record.state_dir), os.path.normpath(os_path(work.backup["directory"]))]
    untouched += [os_path(link) for link in sorted(work.manifest["links"])]
    survey = Survey(types, untouched, lambda source: works_inside and _may_work_inside(work.host, source))
    places = survey.places(data + product.superseded_data())
    for place in places:
        place.require_movable()
        if place.source not in types:
            product.refuse_empty_mount(place.source)
        place.base = work.host.base_of(place, works_inside)
    return places


def _may_work_inside(host, source):
    # type: (Host, str) -> bool
    """Return whether the server ignores our files in a directory, or will never see any."""
    if host.product.ignores_strangers(source):
        return True
    is_empty = set(list_dir(source)) <= {LOST_AND_FOUND}
    return is_empty and not host.current()["running"]


def _shortage(work, listed_in, places):
    # type: (Work, str, list[Place]) -> t.Optional[FleetError]
    """Return the error for a disk that lacks the room for the rest of the restore."""
    other_bytes = _bytes(work, listed_in)
    needs = []
    for place in places:
        entries = listing.entries_of(listed_in, place)
        sizes = [entry.get("size", 0) for _path, entry in entries if not is_left_out(work.manifest, entry)]
        other_bytes -= sum(sizes)
        on_disk = min(sum(sizes), work.manifest["allocated_bytes"]) + ENTRY_BYTES * len(sizes)
        needs.append((place.base + RESTORE_SUFFIX, on_disk - measure([place.staged], Meter()).length))
        if not place.can_rename():
            current = measure(place.content(), Meter())
            needs.append((place.base + RESTORE_SUFFIX, current.length))
            needs.append((os.path.join(place.live, ""), sum(sizes) - current.on_disk))
    needs.append((work.record.workspace, other_bytes - measure([work.record.workspace], Meter()).length))
    return shortage_of(needs)


def shortage_of(needs):
    # type: (list[tuple[str, int]]) -> t.Optional[FleetError]
    """Return the error for a disk that lacks the room. needs: paths, each with the bytes that it will get."""
    by_device = collections.defaultdict(lambda: streams.RESERVE)  # type: dict[int, int]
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


# The copies


def _bytes(work, listed_in):
    # type: (Work, str) -> int
    """Return the size of what is copied."""
    return sum(entry.get("size", 0) for entry in _needed_entries(work, listed_in))


def _needed_entries(work, listed_in):
    # type: (Work, str) -> list[dict[str, t.Any]]
    return [entry for entry in manifest.entries(listed_in) if not is_left_out(work.manifest, entry)]


def _copy(work):
    # type: (Work) -> None
    backup = os_path(work.backup["path"])
    workspace = work.record.workspace
    work.meter.begin("copying and checking the backup", _bytes(work, backup))
    make_dir(os.path.join(workspace, manifest.PACKAGE))
    shutil.copyfile(os.path.join(backup, manifest.ENTRIES), os.path.join(workspace, manifest.ENTRIES))
    manifest.require_entries(workspace, work.manifest)
    if REBUILD in work.manifest:  # the later steps expect what the list has
        lines = [json.dumps(entry) + "\n" for entry in _needed_entries(work, workspace)]
        replace(os.path.join(workspace, manifest.ENTRIES), "".join(lines).encode("ascii"))
    for name in work.manifest["package"]:
        copy = os.path.join(workspace, manifest.PACKAGE, os_path(name))
        if GIVEN_PACKAGE in work.manifest:
            link_or_copy(os_path(work.manifest[GIVEN_PACKAGE]), copy)
        else:
            extract_package(backup, name, copy, work.meter)

    data = list(work.host.product.data.values())
    for path in work.manifest["configuration"] + work.manifest["supporting"]:
        copy = os.path.join(workspace, manifest.FILES + os_path(path))
        make_dir(os.path.dirname(copy))
        files.remove_entry(copy)
        extract(backup, os_path(path), copy, work.meter, omit=lambda inner: listing.is_covered(os_path(inner), data))
    files.sync_tree(workspace)
    work.host.prepare(workspace)
    for place in work.record.places():
        _stage(work, place)


def _stage(work, place):
    # type: (Work, Place) -> None
    listing.make_directories(work.record.workspace, [os.path.dirname(place.live)])
    copy = place.staged_path(place.live)
    make_dir(os.path.dirname(copy))
    listed = None
    if REBUILD in work.manifest:
        listed = {path for path, _entry in listing.entries(work.record.workspace)}

    def is_omitted(path):
        # type: (str) -> bool
        if listed is not None and os_path(path) not in listed:
            return True
        return not place.live_path(os_path(path))

    extract(os_path(work.backup["path"]), place.source, copy, work.meter, omit=is_omitted)
