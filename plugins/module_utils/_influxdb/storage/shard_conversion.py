# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the b1 and bz1 shards of a stopped server to tsm1 with influx_tsm, reversibly.

influx_tsm writes ID.tsm, removes the file ID and renames ID.tsm to ID. It never modifies the file, so a hard link
preserves it. The links (or copies) are in DATA.dbfleet-b1/DATABASE/POLICY/ID, beside the data directory to stay on its
file system. DATA.dbfleet-b1/converted.json lists the verified conversions and their contents.

A conversion that fails or is killed is undone, at the latest by the next call. A rollback restores the original file of
each shard, except of one that has had writes or deletes since: that stays tsm1. One that a server has written to
during an interruption is moved aside. "Verified" means that the summary of influx_tsm accounts for every point, and that
each shard is a directory now. No value is compared here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import signal
import stat
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import duplicates, execution, links, procfs
from ..._host import files as tools
from ..._host.error_output import failure_text
from ..._host.paths import free_space, list_dir, move_aside, os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..._text import plural
from ..formats.shards import file_format, subdirectories

KEPT = ".dbfleet-b1"
TEMPORARY = ".tsm"
LEFTOVER = re.compile(r"^[0-9]+\.tsm$")
SUMMARY = re.compile(
    r"^(Shards converted|Points read|Points written|NaN filtered|Inf filtered): +([0-9]+)$", re.MULTILINE
)
CONVERTED_FILE = re.compile(r"0+1-\d+\.tsm$")
"""influx_tsm writes the first generation of TSM files, and a server the later ones."""
STORED = (".tsm", ".tombstone")
"""Suffixes of the files that hold a tsm1 shard's writes and deletes. The others can be rebuilt."""

MEBIBYTE = 1024 * 1024
SPARE = 16 * MEBIBYTE
KILL_ATTEMPTS = 100
KILL_PAUSE = 0.1
COPY_ATTEMPTS = 5
COPY_PAUSE = 0.5
REMEDY = (
    "use the influx_tsm of 0.10 or of 0.12 to 1.8.6 (influxdb_tsm_program in the role influxdb); that of 0.11 is broken"
)


class Conversion(object):
    """The shards of one server, identified by relative paths DATABASE/POLICY/ID.

    params holds data_dir, wal_dir and program. The program is only needed if there is something to convert.
    notes: a message for each shard that undo() has moved aside.
    """

    def __init__(self, params, run_command):
        # type: (dict[str, t.Any], t.Callable[..., t.Any]) -> None
        self.data = links.resolve(os_path(params["data_dir"]))
        self.wal = links.resolve(os_path(params["wal_dir"]))
        self.program = params["program"]
        self.kept = self.data + KEPT
        self._record_path = os.path.join(self.kept, "converted.json")
        self._run_command = run_command
        self.notes = []  # type: list[str]

    # Inspection

    def due(self):
        # type: () -> list[str]
        """Return the unconverted shards, sorted by id."""
        unconverted = [shard_path for shard_path in shard_paths(self.data) if _is_shard_file(self._path(shard_path))]
        return sorted(unconverted, key=lambda shard_path: int(os.path.basename(shard_path)))

    def leftovers(self):
        # type: () -> list[str]
        """Return the ID.tsm directories of an interrupted conversion."""
        return [
            shard_path
            for shard_path in shard_paths(self.data)
            if LEFTOVER.match(os.path.basename(shard_path)) and os.path.isdir(self._path(shard_path))
        ]

    def undoable(self):
        # type: () -> list[str]
        """Return the converted shards that have had no writes or deletes since."""
        return [shard_path for shard_path in self._kept_shards() if not self._has_changed(shard_path)]

    def kept_any(self):
        # type: () -> bool
        """Return whether any original file is kept."""
        return bool(self._kept_shards())

    def is_unverified(self):
        # type: () -> bool
        """Return whether a conversion was interrupted."""
        return any(shard_path not in self._verified() for shard_path in self._kept_shards())

    def running(self):
        # type: () -> list[int]
        """Return the influx_tsm processes that use the data directory."""
        name = os.path.basename(self.program or "influx_tsm")
        # The data directory is the last argument.
        return [process["pid"] for process in procfs.find(name) if os.path.realpath(process["args"][-1]) == self.data]

    def _path(self, shard_path):
        # type: (str) -> str
        return os.path.join(self.data, shard_path)

    def _kept_shards(self):
        # type: () -> list[str]
        return shard_paths(self.kept)

    def _verified(self):
        # type: () -> dict[str, t.Any]
        """Return for each verified shard what _content() returned right after its conversion."""
        recorded = read_json(self._record_path).get("shards", {})  # type: dict[str, t.Any]
        return {os_path(shard_path): content for shard_path, content in recorded.items()}

    def _record_verified(self, contents):
        # type: (dict[str, t.Any]) -> None
        recorded = {path_text(shard_path): content for shard_path, content in contents.items()}
        write_json(self._record_path, {"shards": recorded}, durable=True)

    def _has_changed(self, shard_path):
        # type: (str) -> bool
        """Return whether a shard's files have changed since its conversion was verified."""
        verified = self._verified()
        if shard_path not in verified or not os.path.isdir(self._path(shard_path)):
            return False
        return self._content(shard_path) != verified[shard_path]

    def _wal_files(self, shard_path):
        # type: (str) -> list[str]
        """Return the files of a shard's WAL that are not empty."""
        return [path for path in files_below(os.path.join(self.wal, shard_path)) if os.path.getsize(path)]

    def _content(self, shard_path):
        # type: (str) -> list[list[t.Any]]
        """Return the names, sizes and times of a tsm1 shard's files, including its WAL."""
        stored = [path for path in files_below(self._path(shard_path)) if path.endswith(STORED)]
        paths = stored + self._wal_files(shard_path)
        return sorted([path_text(path), os.path.getsize(path), int(os.path.getmtime(path))] for path in paths)

    # Conversion

    def refuse(self):
        # type: () -> None
        """Check the preconditions before any change."""
        due = self.due()
        if not due:
            return
        # The process of an interrupted conversion is no obstacle, because undo() kills it.
        if self.running() and not self.is_unverified():
            raise FleetError(
                "influx_tsm is running on {0}: process {1}".format(path_text(self.data), self.running()[0]),
                "no other conversion",
                "wait for it or stop it; the next run handles its leftovers",
            )
        if not self.program or not execution.is_executable(self.program):
            raise FleetError(
                "There is no binary {0} for the conversion".format(self.program or "influx_tsm"), "influx_tsm", REMEDY
            )
        for directory, needed in self._space_needed(due).items():
            free = free_space(directory)["free"]
            if free < needed + SPARE:
                raise FleetError(
                    "{0} has {1} MiB free".format(path_text(directory), free // MEBIBYTE),
                    "{0} MiB for the converted shards, beside the original files".format((needed + SPARE) // MEBIBYTE),
                    "free disk space there",
                )

    def _space_needed(self, due):
        # type: (list[str]) -> dict[str, int]
        """Return the bytes needed on each file system, by one of its directories."""
        kept_parent = os.path.dirname(self.kept)
        kept_device = os.stat(kept_parent).st_dev
        directory_by_device = {}  # type: dict[int, str]
        needed = {}  # type: dict[str, int]

        def add(size, device, directory):
            # type: (int, int, str) -> None
            first_directory = directory_by_device.setdefault(device, directory)
            needed[first_directory] = needed.get(first_directory, 0) + size

        for shard_path in due:
            path = self._path(shard_path)
            original = os.stat(path)
            # A converted shard is smaller than its original.
            add(original.st_size, original.st_dev, os.path.dirname(path))
            if original.st_dev != kept_device:  # the original cannot be linked, so it is copied
                add(original.st_size, kept_device, kept_parent)
        return needed

    def convert(self):
        # type: () -> dict[str, t.Any]
        """Convert the shards. Return shards, points, filtered, bytes and notes, or {} if there is nothing to do.

        On a FleetError all shards are unchanged. The reason shards-unflushed means that a WAL has points, which
        influx_tsm would miss.
        """
        self.undo(only_unverified=True)
        notes = self.notes + self._handle_leftovers()
        due = self.due()
        if not due and not notes:
            return {}
        if not due:
            return {"shards": [], "points": 0, "filtered": 0, "bytes": 0, "notes": notes}
        self.refuse()
        self._refuse_unflushed(due)
        try:
            return dict(self._perform(due), notes=notes)
        except Exception:
            self.undo(only_unverified=True)
            raise

    def _handle_leftovers(self):
        # type: () -> list[str]
        """Adopt or move aside the leftovers of an interrupted conversion, and return a note for each."""
        notes = []
        for shard_path in self.leftovers():
            leftover = self._path(shard_path)
            original = leftover[: -len(TEMPORARY)]
            if os.path.lexists(original):
                moved = move_aside(leftover, self.data)
                message = "{0}, left by an interrupted conversion, was moved to {1}"
                notes.append(message.format(path_text(leftover), moved))
            else:  # influx_tsm removes the original only when ID.tsm is complete
                parent = os.stat(os.path.dirname(leftover))
                links.chown_tree(leftover, parent.st_uid, parent.st_gid)
                os.rename(leftover, original)
                notes.append("the interrupted conversion of {0} was finished".format(path_text(original)))
        return notes

    def _refuse_unflushed(self, due):
        # type: (list[str]) -> None
        unflushed = [shard_path for shard_path in due if self._wal_files(shard_path)]
        if unflushed:
            raise FleetError(
                "Points of {0} of the shards are only in the WAL, including {1}".format(
                    len(unflushed), path_text(unflushed[0])
                ),
                "an empty WAL, because influx_tsm does not read it",
                "stop the writes, restart the old version to flush the WAL, and run again",
                reason="shards-unflushed",
            )

    def _perform(self, due):
        # type: (list[str]) -> dict[str, t.Any]
        """Keep the originals, convert, verify and record that. Return points, filtered, shards and bytes."""
        originals = [os.stat(self._path(shard_path)) for shard_path in due]
        for shard_path in due:
            self._keep(shard_path)
        reported = convert_all(self.program, self.data, len(due), self._run_command)
        for shard_path, original in zip(due, originals):
            self._verify(shard_path, original)

        contents = self._verified()
        for shard_path in due:
            contents[shard_path] = self._content(shard_path)
        self._record_verified(contents)

        original_bytes = sum(original.st_size for original in originals)
        return dict(reported, shards=[path_text(shard_path) for shard_path in due], bytes=original_bytes)

    def _keep(self, shard_path):
        # type: (str) -> None
        """Link or copy a shard's original file into the directory of kept files."""
        kept = os.path.join(self.kept, shard_path)
        make_dir(self.kept)
        make_dir(os.path.dirname(kept))
        if os.path.lexists(kept):
            raise FleetError(
                "{0} already exists from an earlier conversion".format(path_text(kept)),
                "one conversion of a shard",
                "move it away, if {0} is the file to convert".format(path_text(self._path(shard_path))),
            )
        link(self._path(shard_path), kept)

    def _verify(self, shard_path, original):
        # type: (str, os.stat_result) -> None
        """Check that a shard is converted and its kept file unchanged. Then give it the original's owner, and sync."""
        path = self._path(shard_path)
        kept = os.stat(os.path.join(self.kept, shard_path))
        if not os.path.isdir(path) or os.path.lexists(path + TEMPORARY):
            raise FleetError("{0} was not converted".format(path_text(path)), "a directory in place of the file")
        if kept.st_size != original.st_size or int(kept.st_mtime) != int(original.st_mtime):
            raise FleetError(
                "The original file of {0} was changed by its conversion".format(path_text(path)),
                "that influx_tsm only reads it",
            )
        links.chown_tree(path, original.st_uid, original.st_gid)  # influx_tsm creates it as root
        tools.sync_tree(path)

    # Rollback

    def undo(self, only_unverified=False):
        # type: (bool) -> list[str]
        """Restore the original files. Return the shards that stay tsm1 because they have changed; 0.10 reads those too.

        only_unverified: undo just an interrupted conversion, and return [].
        """
        if self.is_unverified():
            self._kill_orphans()
        verified = self._verified()
        for shard_path in self.undoable():
            if only_unverified and shard_path in verified:
                continue
            self._restore(shard_path)

        still_kept = self._kept_shards()
        still_converted = {shard_path: content for shard_path, content in verified.items() if shard_path in still_kept}
        if not still_kept:
            tools.remove_entry(self.kept)
        elif still_converted != verified:
            self._record_verified(still_converted)
        if only_unverified:
            return []
        return sorted(still_converted)

    def _kill_orphans(self):
        # type: () -> None
        """Kill an influx_tsm that outlived an interrupted run of this module."""
        for _attempt in range(KILL_ATTEMPTS):
            if not self.running():
                return
            for pid in self.running():
                os.kill(pid, signal.SIGKILL)
            time.sleep(KILL_PAUSE)
        raise FleetError(
            "influx_tsm does not exit: process {0}".format(self.running()[:1]), "that SIGKILL ends it", "check the disk"
        )

    def _restore(self, shard_path):
        # type: (str) -> None
        """Restore one shard. This is resumable, because the kept file is removed last."""
        path = self._path(shard_path)
        kept = os.path.join(self.kept, shard_path)
        if not is_same_file(path, kept):
            tools.remove_entry(path + TEMPORARY)
            if _has_later_writes(path, kept):
                message = "{0} was written to during an interruption, and was moved to {1}"
                self.notes.append(message.format(path_text(path), move_aside(path, self.data)))
            elif os.path.lexists(path):
                os.rename(path, path + TEMPORARY)
            make_dir(os.path.dirname(path))
            link(kept, path)
        tools.remove_entry(path + TEMPORARY)
        tools.sync_path(os.path.dirname(path))
        os.unlink(kept)


def _has_later_writes(path, kept):
    # type: (str, str) -> bool
    """Return whether a shard has stored data that is neither its kept original nor the work of influx_tsm."""
    if not os.path.isdir(path):
        return duplicates.has_unique_file(path, [kept])
    stored = [name for name in list_dir(path) if name.endswith(STORED)]
    return not all(CONVERTED_FILE.match(name) for name in stored)


def rehearse(params, run_command, sleep):
    # type: (dict[str, t.Any], t.Callable[..., t.Any], t.Callable[[float], None]) -> dict[str, t.Any]
    """Test the converter on a copy of the smallest shard of each format. Return shards, points and bytes.

    params are those of Conversion, plus scratch, a temporary directory.
    """
    conversion = Conversion(params, run_command)
    conversion.refuse()
    scratch_data = os.path.join(params["scratch"], "data")
    tools.remove_entry(params["scratch"])
    copied_by_format = {}  # type: dict[str, str]
    copied_bytes = 0
    points = 0
    try:
        smallest_first = conversion.due()
        smallest_first.sort(key=lambda shard_path: os.path.getsize(os.path.join(conversion.data, shard_path)))
        for shard_path in smallest_first:
            path = os.path.join(conversion.data, shard_path)
            shard_format = file_format(path)
            if shard_format in copied_by_format:
                continue
            if copy_if_stable(path, os.path.join(scratch_data, shard_path), sleep):
                copied_by_format[shard_format] = shard_path
                copied_bytes += os.path.getsize(path)
        if conversion.due() and not copied_by_format:
            raise FleetError(
                "Every shard was changed while it was copied, so that no conversion could be rehearsed",
                "a shard that is not written to",
                "stop the writes",
            )
        if copied_by_format:
            points = convert_all(conversion.program, scratch_data, len(copied_by_format), run_command)["points"]
    finally:
        tools.remove_entry(params["scratch"])
    copied = sorted(path_text(shard_path) for shard_path in copied_by_format.values())
    return {"shards": copied, "points": points, "bytes": copied_bytes}


def copy_if_stable(path, target, sleep):
    # type: (str, str, t.Callable[[float], None]) -> bool
    """Copy a file that the server may be writing to. Return False if it changed during every attempt."""
    make_dir(os.path.dirname(target))
    for attempt in range(COPY_ATTEMPTS):
        if attempt > 0:
            sleep(COPY_PAUSE)
        before = os.stat(path)
        tools.remove_file(target)
        tools.copy_entry(path, target)
        after = os.stat(path)
        if (before.st_mtime, before.st_size) == (after.st_mtime, after.st_size):
            return True
    tools.remove_file(target)
    return False


def convert_all(program, data_dir, shard_count, run_command):
    # type: (str, str, int, t.Callable[..., t.Any]) -> dict[str, int]
    """Run influx_tsm on a data directory. Return the points that it wrote, and those it filtered as NaN or infinite.

    Raises FleetError unless its summary accounts for every shard and every point.
    """
    with execution.runnable(program) as command:
        # Its own backup would copy whole databases. 0.10 always prompts, so stdin confirms.
        result = run_command([command, "-nobackup", data_dir], data="y\n")
    if result.rc:
        raise FleetError(
            "{0} failed (exit code {1}): {2}".format(program, result.rc, failure_text(result)),
            plural(shard_count, "converted shard"),
            REMEDY,
        )
    summary = {name: int(count) for name, count in SUMMARY.findall(result.out)}
    try:
        filtered = summary["NaN filtered"] + summary["Inf filtered"]
        has_all_shards = summary["Shards converted"] == shard_count
        has_all_points = summary["Points read"] == summary["Points written"] + filtered
        if has_all_shards and has_all_points:
            return {"points": summary["Points written"], "filtered": filtered}
    except KeyError:  # an incomplete summary is reported like a wrong one
        pass
    counts = ", ".join("{0}: {1}".format(name, count) for name, count in sorted(summary.items()))
    raise FleetError(
        "{0} reports {1}".format(program, counts or "nothing"),
        "{0} converted, and as many points written as read".format(plural(shard_count, "shard")),
        "inspect these shards before you retry; nothing was changed",
    )


def shard_paths(data_dir):
    # type: (str) -> list[str]
    """Return DATABASE/POLICY/NAME of every entry at the level of shards."""
    paths = []
    for database in subdirectories(data_dir):
        for policy in subdirectories(os.path.join(data_dir, database)):
            for name in list_dir(os.path.join(data_dir, database, policy)):
                paths.append(os.path.join(database, policy, name))
    return paths


def _is_shard_file(path):
    # type: (str) -> bool
    """Return whether a path is a b1 or bz1 shard. Those are single files, and a tsm1 shard is a directory."""
    return os.path.basename(path).isdigit() and os.path.isfile(path)


def files_below(path):
    # type: (str) -> list[str]
    paths = []
    for directory, _subdirectories, names in os.walk(path):
        paths += [os.path.join(directory, name) for name in names]
    return paths


def is_same_file(first, second):
    # type: (str, str) -> bool
    """Return whether two paths are links to one file, or copies."""
    if not os.path.isfile(first) or not os.path.isfile(second):
        return False
    return os.path.samefile(first, second) or tools.digest_of(first) == tools.digest_of(second)


def link(path, target):
    # type: (str, str) -> None
    """Hard-link a file, or else copy it with its owner, mode and times."""
    info = os.stat(path)
    try:
        with links.inside(path) as source, links.inside(target) as safe:
            os.link(source, safe)
    except OSError:
        tools.replace_file(path, target, info.st_uid, info.st_gid, stat.S_IMODE(info.st_mode), info.st_mtime)
