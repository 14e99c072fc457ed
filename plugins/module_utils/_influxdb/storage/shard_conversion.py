# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the b1 and bz1 shards of a stopped server to tsm1 with influx_tsm, reversibly.

influx_tsm writes ID.tsm, removes the file ID and renames ID.tsm to ID. It never modifies the file, so a hard link preserves it.
The links (or copies) are in DATA.dbfleet-b1/DATABASE/POLICY/ID, beside the data directory to stay on its file system.
DATA.dbfleet-b1/converted.json lists the verified conversions and their contents.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import signal
import stat
import time

from ..._errors import FleetError
from ..._host import execution, links, procfs
from ..._host import files as tools
from ..._host.error_output import failure_text
from ..._host.paths import free_space, list_dir, move_aside, os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..._text import plural
from ..formats.shards import file_format, subdirectories

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KEPT = ".dbfleet-b1"
TEMPORARY = ".tsm"
LEFTOVER = re.compile(r"^[0-9]+\.tsm$")
SUMMARY = re.compile(
    r"^(Shards converted|Points read|Points written|NaN filtered|Inf filtered): +([0-9]+)$", re.MULTILINE
)
STORED = (".tsm", ".tombstone")
"""Suffixes of the files that hold a tsm1 shard's writes and deletes. The others can be rebuilt."""

SPARE = 16 * 1024 * 1024
REMEDY = (
    "use the influx_tsm of 0.10 or of 0.12 to 1.8.6 (influxdb_tsm_program in the role influxdb); that of 0.11 is broken"
)


class Conversion(object):
    """The shards of one server, identified by relative paths DATABASE/POLICY/ID.

    params holds data_dir, wal_dir and program. The program is only needed if there is something to convert.
    """

    def __init__(self, params, run_command):
        # type: (Dict[str, Any], Callable[..., Any]) -> None
        self.data = links.resolve(os_path(params["data_dir"]))
        self.wal = links.resolve(os_path(params["wal_dir"]))
        self.program = params["program"]
        self.kept = self.data + KEPT
        self._note = os.path.join(self.kept, "converted.json")
        self._run_command = run_command

    # Inspection

    def due(self):
        # type: () -> List[str]
        """Return the unconverted shards, sorted by id."""
        found = [shard_path for shard_path in shard_paths(self.data) if _is_shard_file(self._path(shard_path))]
        return sorted(found, key=lambda shard_path: int(os.path.basename(shard_path)))

    def leftovers(self):
        # type: () -> List[str]
        """Return the ID.tsm directories of an interrupted conversion."""
        return [
            shard_path
            for shard_path in shard_paths(self.data)
            if LEFTOVER.match(os.path.basename(shard_path)) and os.path.isdir(self._path(shard_path))
        ]

    def undoable(self):
        # type: () -> List[str]
        """Return the converted shards that have had no writes or deletes since."""
        return [shard_path for shard_path in self._kept_shards() if not self._is_in_use(shard_path)]

    def kept_any(self):
        # type: () -> bool
        """Return whether any original file is kept."""
        return bool(self._kept_shards())

    def is_unverified(self):
        # type: () -> bool
        """Return whether a conversion was interrupted."""
        return any(shard_path not in self._verified() for shard_path in self._kept_shards())

    def running(self):
        # type: () -> List[int]
        """Return the influx_tsm processes that use the data directory."""
        name = os.path.basename(self.program or "influx_tsm")
        return [one["pid"] for one in procfs.find(name) if os.path.realpath(one["args"][-1]) == self.data]

    def _path(self, shard_path):
        # type: (str) -> str
        return os.path.join(self.data, shard_path)

    def _kept_shards(self):
        # type: () -> List[str]
        return shard_paths(self.kept)

    def _verified(self):
        # type: () -> Dict[str, Any]
        found = read_json(self._note).get("shards", {})  # type: Dict[str, Any]
        return {os_path(shard_path): content for shard_path, content in found.items()}

    def _is_in_use(self, shard_path):
        # type: (str) -> bool
        verified = self._verified()
        return (
            shard_path in verified
            and os.path.isdir(self._path(shard_path))
            and self._content(shard_path) != verified[shard_path]
        )

    def _content(self, shard_path):
        # type: (str) -> List[List[Any]]
        """Return the names, sizes and times of a tsm1 shard's files, including its WAL."""
        stored = [path for path in files_below(self._path(shard_path)) if path.endswith(STORED)]
        logged = [path for path in files_below(os.path.join(self.wal, shard_path)) if os.path.getsize(path)]
        return sorted([path_text(path), os.path.getsize(path), int(os.path.getmtime(path))] for path in stored + logged)

    # Conversion

    def refuse(self):
        # type: () -> None
        """Check the preconditions before any change."""
        due = self.due()
        if not due:
            return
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
                    "{0} has {1} MiB free".format(path_text(directory), free >> 20),
                    "{0} MiB for the converted shards, beside the original files".format((needed + SPARE) >> 20),
                    "free disk space there",
                )

    def _space_needed(self, due):
        # type: (List[str]) -> Dict[str, int]
        """Return the bytes needed per file system. A converted shard is smaller than its original, which is linked if possible."""
        beside = os.path.dirname(self.kept)
        disks = {}  # type: Dict[int, str]
        needs = {}  # type: Dict[str, int]
        for shard_path in due:
            path = self._path(shard_path)
            found = os.stat(path)
            present = disks.setdefault(found.st_dev, os.path.dirname(path))
            needs[present] = needs.get(present, 0) + found.st_size
            if found.st_dev != os.stat(beside).st_dev:
                here = disks.setdefault(os.stat(beside).st_dev, beside)
                needs[here] = needs.get(here, 0) + found.st_size
        return needs

    def convert(self):
        # type: () -> Dict[str, Any]
        """Convert the shards. Return shards, points, filtered, bytes and notes, or {} if there is nothing to do.

        On a FleetError all shards are unchanged. The reason shards-unflushed means that a WAL has points, which influx_tsm would
        miss.
        """
        self.undo(only_unverified=True)
        notes = self._handle_leftovers()
        due = self.due()
        if not due:
            return {"shards": [], "points": 0, "filtered": 0, "bytes": 0, "notes": notes} if notes else {}
        self.refuse()
        self._refuse_unflushed(due)
        try:
            return dict(self._perform(due), notes=notes)
        except Exception:
            self.undo(only_unverified=True)
            raise

    def _handle_leftovers(self):
        # type: () -> List[str]
        """Adopt or move aside the leftovers of an interrupted conversion. ID.tsm is complete if the original file is gone."""
        notes = []
        for shard_path in self.leftovers():
            directory, shard = self._path(shard_path), self._path(shard_path)[: -len(TEMPORARY)]
            if os.path.lexists(shard):
                moved = move_aside(directory, self.data)
                notes.append(
                    "{0}, left by an interrupted conversion, was moved to {1}".format(path_text(directory), moved)
                )
            else:
                like = os.stat(os.path.dirname(directory))
                links.chown_tree(directory, like.st_uid, like.st_gid)
                os.rename(directory, shard)
                notes.append("the interrupted conversion of {0} was finished".format(path_text(shard)))
        return notes

    def _refuse_unflushed(self, due):
        # type: (List[str]) -> None
        unflushed = [
            shard_path
            for shard_path in due
            if any(os.path.getsize(path) for path in files_below(os.path.join(self.wal, shard_path)))
        ]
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
        # type: (List[str]) -> Dict[str, Any]
        before = [os.stat(self._path(shard_path)) for shard_path in due]
        for shard_path in due:
            self._keep(shard_path)
        reported = convert_all(self.program, self.data, len(due), self._run_command)
        for shard_path, was in zip(due, before):
            self._verify(shard_path, was)
        shards = dict(self._verified())
        shards.update((shard_path, self._content(shard_path)) for shard_path in due)
        write_json(
            self._note,
            {"shards": {path_text(shard_path): content for shard_path, content in shards.items()}},
            durable=True,
        )
        return dict(
            reported, shards=[path_text(shard_path) for shard_path in due], bytes=sum(was.st_size for was in before)
        )

    def _keep(self, shard_path):
        # type: (str) -> None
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

    def _verify(self, shard_path, was):
        # type: (str, os.stat_result) -> None
        path, kept = self._path(shard_path), os.stat(os.path.join(self.kept, shard_path))
        if not os.path.isdir(path) or os.path.lexists(path + TEMPORARY):
            raise FleetError("{0} was not converted".format(path_text(path)), "a directory in place of the file")
        if (kept.st_size, int(kept.st_mtime)) != (was.st_size, int(was.st_mtime)):
            raise FleetError(
                "The original file of {0} was changed by its conversion".format(path_text(path)),
                "that influx_tsm only reads it",
            )
        links.chown_tree(path, was.st_uid, was.st_gid)  # influx_tsm creates it as root
        tools.sync_tree(path)

    # Rollback

    def undo(self, only_unverified=False):
        # type: (bool) -> List[str]
        """Restore the original files. Return the shards that stay tsm1 because they changed since; 0.10 reads those too."""
        if self.is_unverified():
            self._kill_orphans()
        verified = self._verified()
        back = [shard_path for shard_path in self.undoable() if not (only_unverified and shard_path in verified)]
        for shard_path in back:
            self._restore(shard_path)
        kept = self._kept_shards()
        left = {shard_path: content for shard_path, content in verified.items() if shard_path in kept}
        if not kept:
            tools.remove_entry(self.kept)
        elif left != verified:
            write_json(
                self._note,
                {"shards": {path_text(shard_path): content for shard_path, content in left.items()}},
                durable=True,
            )
        return [] if only_unverified else sorted(left)

    def _kill_orphans(self):
        # type: () -> None
        """Kill an influx_tsm that outlived an interrupted run of this module."""
        for _attempt in range(100):
            if not self.running():
                return
            for pid in self.running():
                os.kill(pid, signal.SIGKILL)
            time.sleep(0.1)
        raise FleetError(
            "influx_tsm does not exit: process {0}".format(self.running()[:1]), "that SIGKILL ends it", "check the disk"
        )

    def _restore(self, shard_path):
        # type: (str) -> None
        """Restore one shard. This is resumable, because the kept file is removed last."""
        path, kept = self._path(shard_path), os.path.join(self.kept, shard_path)
        if not is_same_file(path, kept):
            tools.remove_entry(path + TEMPORARY)
            if os.path.lexists(path):
                os.rename(path, path + TEMPORARY)
            make_dir(os.path.dirname(path))
            link(kept, path)
        tools.remove_entry(path + TEMPORARY)
        tools.sync_path(os.path.dirname(path))
        os.unlink(kept)


def rehearse(params, run_command, sleep):
    # type: (Dict[str, Any], Callable[..., Any], Callable[[float], None]) -> Dict[str, Any]
    """Test the converter on a copy of the smallest shard of each format. Return shards, points and bytes.

    params are those of Conversion, plus scratch, a temporary directory.
    """
    work = Conversion(params, run_command)
    work.refuse()
    scratch = os.path.join(params["scratch"], "data")
    tools.remove_entry(params["scratch"])
    tried = {}  # type: Dict[str, str]
    size = 0
    try:
        for shard_path in sorted(
            work.due(), key=lambda shard_path: os.path.getsize(os.path.join(work.data, shard_path))
        ):
            path = os.path.join(work.data, shard_path)
            kind = file_format(path)
            if kind not in tried and copy_if_stable(path, os.path.join(scratch, shard_path), sleep):
                tried[kind] = shard_path
                size += os.path.getsize(path)
        if work.due() and not tried:
            raise FleetError(
                "Every shard was changed while it was copied, so that no conversion could be rehearsed",
                "a shard that is not written to",
                "stop the writes",
            )
        points = convert_all(work.program, scratch, len(tried), run_command)["points"] if tried else 0
    finally:
        tools.remove_entry(params["scratch"])
    return {"shards": sorted(path_text(shard_path) for shard_path in tried.values()), "points": points, "bytes": size}


def copy_if_stable(path, target, sleep):
    # type: (str, str, Callable[[float], None]) -> bool
    """Copy a file that the server may be writing to. Return False if it changed during every attempt."""
    make_dir(os.path.dirname(target))
    for attempt in range(5):
        if attempt:
            sleep(0.5)
        before = os.stat(path)
        tools.remove_file(target)
        tools.copy_entry(path, target)
        after = os.stat(path)
        if (before.st_mtime, before.st_size) == (after.st_mtime, after.st_size):
            return True
    tools.remove_file(target)
    return False


def convert_all(program, data, number, run_command):
    # type: (str, str, int, Callable[..., Any]) -> Dict[str, int]
    """Run influx_tsm on a data directory, and check in its summary that every point was written.

    Its own backup would copy whole databases, so it is disabled. 0.10 always prompts, so stdin confirms.
    """
    with execution.runnable(program) as command:
        result = run_command([command, "-nobackup", data], data="y\n")
    if result.rc:
        raise FleetError(
            "{0} failed (exit code {1}): {2}".format(program, result.rc, failure_text(result)),
            plural(number, "converted shard"),
            REMEDY,
        )
    reported = {name: int(count) for name, count in SUMMARY.findall(result.out)}
    try:
        filtered = reported["NaN filtered"] + reported["Inf filtered"]
        whole = (
            reported["Shards converted"] == number and reported["Points read"] == reported["Points written"] + filtered
        )
    except KeyError:
        whole = False
    if not whole:
        raise FleetError(
            "{0} reports {1}".format(
                program, ", ".join("{0}: {1}".format(*item) for item in sorted(reported.items())) or "nothing"
            ),
            "{0} converted, and as many points written as read".format(plural(number, "shard")),
            "inspect these shards before you retry; nothing was changed",
        )
    return {"points": reported["Points written"], "filtered": filtered}


def shard_paths(data):
    # type: (str) -> List[str]
    """Return DATABASE/POLICY/NAME of every entry at the level of shards."""
    return [
        os.path.join(database, policy, name)
        for database in subdirectories(data)
        for policy in subdirectories(os.path.join(data, database))
        for name in list_dir(os.path.join(data, database, policy))
    ]


def _is_shard_file(path):
    # type: (str) -> bool
    return os.path.basename(path).isdigit() and os.path.isfile(path)


def files_below(path):
    # type: (str) -> List[str]
    return [os.path.join(directory, name) for directory, _directories, names in os.walk(path) for name in names]


def is_same_file(one, other):
    # type: (str, str) -> bool
    """Return whether two paths are links to one file, or copies."""
    if not os.path.isfile(one) or not os.path.isfile(other):
        return False
    return os.path.samefile(one, other) or tools.digest_of(one) == tools.digest_of(other)


def link(path, target):
    # type: (str, str) -> None
    """Hard-link a file, or else copy it with its owner, mode and times."""
    found = os.stat(path)
    try:
        with links.inside(path) as source, links.inside(target) as safe:
            os.link(source, safe)
    except OSError:
        tools.replace_file(path, target, found.st_uid, found.st_gid, stat.S_IMODE(found.st_mode), found.st_mtime)
