# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A swap's backup for a rollback, taken once and never overwritten.

before.json, files/    the state before any change; before.json is written last and marks it complete
keep/, keep.json       paths copied while the service was stopped; keep/ appears atomically, its digests follow later
placed.json            the digest of each file that the upgrade puts in place, to tell later edits from it
installing/            the files and service state around the installation that is under way (service_state.py)
served                 the new version was ready at least once and may have acknowledged writes
started                the new version may have run, and its additions to the data have not been moved aside
aside-N/               the new version's data, if keep/ was restored and that data was not renamed in place
putting-back           keep/ is being restored
replaced/              other content that was overwritten: later edits and package manager leftovers
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import shutil

from .._errors import FleetError
from .._host import files as tools
from .._host import links
from .._host.store import make_dir, read_json, write_json
from .._packages.package_manager import LEFT_BESIDE

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


SETTLED = 2.0
"""Seconds that a file must be unmodified before its mtime reliably shows later changes."""

ASIDE = ".dbfleet-aside-{0}"
"""Suffix of the data that a rollback with put_back=always renames."""


class Backup(object):
    """The backup directory of one swap. A temporary one keeps what it overwrites in replaced/ of its parent."""

    def __init__(self, directory, parent=None):
        # type: (str, Optional[str]) -> None
        self.directory = directory
        self._replaced = os.path.join(parent or directory, "replaced")
        self._settled = None  # type: Optional[float]
        self._before = {}  # type: Dict[str, Any]

    def _path(self, *names):
        # type: (*str) -> str
        return os.path.join(self.directory, *names)

    def before(self):
        # type: () -> Dict[str, Any]
        """Return the state recorded before any change, or {}. It is cached, because it is read often during downtime.

        Keys: taken (epoch), package, enabled, put_back, directories, files, beside (package manager leftovers), service (its files), keep.
        """
        self._before = self._before or read_json(self._path("before.json"))
        return self._before

    def retire(self):
        # type: () -> None
        """Rename the backup of an earlier attempt."""
        number = 1
        while os.path.exists("{0}.{1}".format(self.directory, number)):
            number += 1
        os.rename(self.directory, "{0}.{1}".format(self.directory, number))
        self._before = {}

    def discard(self):
        # type: () -> None
        tools.remove_file(self._path("before.json"))
        tools.remove_entry(self.directory)
        self._before = {}

    def take(self, dests, keep, facts):
        # type: (List[str], List[str], Dict[str, Any]) -> None
        """Copy the service's files and those to be replaced, and record the facts and the paths to copy later."""
        tools.remove_entry(self._path("files"))
        make_dir(self._path("files"))
        beside = [os.path.realpath(dest) + suffix for dest in dests for suffix in LEFT_BESIDE]
        service = [
            dict(
                self._take_file(entry["path"], os.path.join("files", "service-{0}".format(number))),
                stays=entry["stays"],
            )
            for number, entry in enumerate(facts["service"])
        ]
        taken = [
            self._take_file(dest, os.path.join("files", str(number))) for number, dest in enumerate(dests + beside)
        ]
        entries = [_to_keep(links.resolve(path), os.path.join("keep", str(number))) for number, path in enumerate(keep)]
        tools.sync_tree(self.directory)
        noted = dict(
            facts,
            files=taken[: len(dests)],
            beside=taken[len(dests) :],
            service=service,
            keep=entries,
            tracks_edits=True,
        )
        write_json(self._path("before.json"), noted, durable=True)

    def _take_file(self, dest, copy):
        # type: (str, str) -> Dict[str, Any]
        if not os.path.exists(dest):
            return {"dest": dest, "existed": False}
        shutil.copyfile(dest, self._path(copy))
        os.chmod(self._path(copy), 0o600)
        former = dict(tools.properties(dest), mtime=os.stat(dest).st_mtime)
        return dict(former, dest=dest, existed=True, copy=copy, sha256=tools.digest_of(self._path(copy)))

    def former(self, dest):
        # type: (str) -> Dict[str, Any]
        """Return the saved properties of a file, or {} if it was not saved or did not exist."""
        for entry in self._taken():
            if entry["dest"] == dest and entry["existed"]:
                return entry
        return {}

    def _taken(self):
        # type: () -> List[Dict[str, Any]]
        return [entry for part in ("files", "beside", "service") for entry in self.before().get(part, [])]

    def check(self):
        # type: () -> None
        """Raise FleetError if a saved file is missing or modified."""
        for entry in self._taken():
            if entry["existed"]:
                self._check_file(entry)
        sealed = read_json(self._path("keep.json")).get("copies", [])
        for entry in sealed:
            if tools.tree_listing(self._path(entry["copy"])) != entry["survey"]:
                raise self._damaged(entry["copy"])

    def _check_file(self, entry):
        # type: (Dict[str, Any]) -> None
        copy = self._path(entry["copy"])
        if not os.path.isfile(copy) or tools.digest_of(copy) != entry["sha256"]:
            raise self._damaged(entry["copy"])

    def _damaged(self, copy):
        # type: (str) -> FleetError
        return FleetError(
            "the backup {0} is missing or was changed since it was made".format(self._path(copy)),
            remedy="restore it from a backup of the node, or move {0} away if nothing has to be restored".format(
                self.directory
            ),
        )

    def files_as_before(self, dests=None):
        # type: (Optional[List[str]]) -> bool
        return all(self._as_before(entry) for entry in self._entries(dests))

    def _entries(self, dests):
        # type: (Optional[List[str]]) -> List[Dict[str, Any]]
        """Return the entries of these paths, by default those of the replaced files."""
        return (
            self.before().get("files", [])
            if dests is None
            else [entry for entry in self._taken() if entry["dest"] in dests]
        )

    def tracks_edits(self):
        # type: () -> bool
        """Return false for the backup of an earlier release, which has neither placed.json nor installing/."""
        return bool(self.before().get("tracks_edits"))

    def mark_placed(self, digests):
        # type: (Dict[str, str]) -> None
        if digests and digests != self.placed():
            write_json(self._path("placed.json"), digests, durable=True)

    def placed(self):
        # type: () -> Dict[str, str]
        return read_json(self._path("placed.json"))

    def was_edited(self, dest):
        # type: (str) -> bool
        """Return whether a replaced file has content that is neither the saved nor the placed one."""
        if not os.path.isfile(dest) or tools.digest_of(dest) in (
            self.former(dest).get("sha256"),
            self.placed().get(dest),
        ):
            return False
        return self.tracks_edits() or (
            self.served() and os.path.getmtime(dest) > os.path.getmtime(self._path("served"))
        )

    def _as_before(self, entry):
        # type: (Dict[str, Any]) -> bool
        if not entry["existed"] or not os.path.exists(entry["dest"]):
            return not entry["existed"] and not os.path.lexists(entry["dest"])
        now = tools.properties(entry["dest"])
        return all(now[name] == entry[name] for name in now)

    def restore_files(self, dests=None):
        # type: (Optional[List[str]]) -> List[str]
        """Restore these files, by default the replaced ones; return those that changed."""
        return self._restore(self._entries(dests))

    def tidy(self):
        # type: () -> bool
        """Remove new package manager leftovers such as .dpkg-dist, and restore earlier ones."""
        return bool(self._restore(self.before().get("beside", [])))

    def restore_service_files(self, include_packaged):
        # type: (bool) -> List[str]
        """Restore the operator's service files, or all of them; return those that changed."""
        return self._restore(
            [entry for entry in self.before().get("service", []) if include_packaged or entry["stays"]]
        )

    def _restore(self, entries):
        # type: (List[Dict[str, Any]]) -> List[str]
        for entry in entries:
            tools.discard_new(entry["dest"])
        different = [entry for entry in entries if not self._as_before(entry)]
        for entry in different:
            self.save_unknown(entry["dest"])
            if entry["existed"]:
                copy = self._path(entry["copy"])
                tools.replace_file(copy, entry["dest"], entry["uid"], entry["gid"], entry["mode"], entry.get("mtime"))
            else:
                tools.remove_file(entry["dest"])
        return [entry["dest"] for entry in different]

    def save_unknown(self, dest):
        # type: (str) -> None
        """Save dest before it is replaced, unless the backup already has its content."""
        if not os.path.isfile(dest):
            return
        found = tools.digest_of(dest)
        copy = os.path.join(self._replaced, "{0}-{1}".format(os.path.basename(dest), found[:16]))
        if found != self.former(dest).get("sha256") and not os.path.exists(copy):
            make_dir(self._replaced)
            tools.replace_file(dest, copy, os.geteuid(), os.getegid(), 0o600)

    def has_keep_copy(self):
        # type: () -> bool
        return os.path.isdir(self._path("keep"))

    @property
    def _ahead(self):
        # type: () -> str
        """Beside the backup, which the swap may still retire."""
        return os.path.join(os.path.dirname(self.directory), "ahead")

    def prepare(self, keep, now):
        # type: (List[str], float) -> None
        """Copy the settled files for a later swap, before which the caller turns clients away."""
        paths, settled = [links.resolve(path) for path in keep], now - SETTLED
        tools.remove_entry(self._ahead)
        make_dir(self._ahead)
        for number, path in enumerate(paths):
            tools.copy_settled(path, os.path.join(self._ahead, str(number)), settled)
        write_json(self._ahead + ".json", {"keep": paths, "settled": settled})

    def copy_ahead(self, now):
        # type: (float) -> None
        """Copy the settled files while the service runs; finish_keep_copy copies the rest."""
        prepared = read_json(self._ahead + ".json")
        if os.path.isdir(self._ahead) and prepared.get("keep") == [entry["path"] for entry in self._noted()]:
            tools.remove_entry(self._path("keep.partial"))
            os.rename(self._ahead, self._path("keep.partial"))
            self._settled = prepared["settled"]
            return
        settled = now - SETTLED
        for path, copy in self._to_copy():
            tools.copy_settled(path, copy, settled)
        self._settled = settled

    def finish_keep_copy(self):
        # type: () -> None
        """Copy the remaining files of the stopped service. This counts as downtime."""
        if self._settled is None:
            for path, copy in self._to_copy():
                tools.copy_entry(path, copy)
        else:
            for path, copy in self._places():
                tools.mirror_entry(path, copy, self._settled)
        os.rename(self._path("keep.partial"), self._path("keep"))

    def _to_copy(self):
        # type: () -> List[Tuple[str, str]]
        """Return source and destination of each path to copy."""
        tools.remove_entry(self._path("keep.partial"))
        os.mkdir(self._path("keep.partial"), 0o700)
        return self._places()

    def _places(self):
        # type: () -> List[Tuple[str, str]]
        directory = self._path("keep.partial")
        return [
            (entry["path"], os.path.join(directory, os.path.basename(entry["copy"])))
            for entry in self._noted()
            if entry["existed"]
        ]

    def seal_keep_copy(self):
        # type: () -> None
        """Flush the copies and record their digests, which can wait until the service is up."""
        if not self.has_keep_copy() or os.path.exists(self._path("keep.json")):
            return
        tools.sync_tree(self._path("keep"))
        copies = [
            {"copy": entry["copy"], "survey": tools.tree_listing(self._path(entry["copy"]))} for entry in self._copied()
        ]
        write_json(self._path("keep.json"), {"copies": copies}, durable=True)

    def _noted(self):
        # type: () -> List[Dict[str, Any]]
        return self.before().get("keep", [])

    def _copied(self):
        # type: () -> List[Dict[str, Any]]
        """Return the entries copied while the service was stopped; empty until the copy is complete."""
        return self._noted() if self.has_keep_copy() else []

    def keep_copy_differs(self):
        # type: () -> bool
        """Return whether a backed-up path differs from its copy."""
        return any(
            tools.tree_listing(entry["path"]) != tools.tree_listing(self._path(entry["copy"]))
            for entry in self._copied()
        )

    def keep_needs_restore(self):
        # type: () -> bool
        """Return whether a restore was interrupted or a backed-up path is missing."""
        gone = any(entry["existed"] and not os.path.exists(entry["path"]) for entry in self._copied())
        return gone or self.is_partly_restored()

    def is_partly_restored(self):
        # type: () -> bool
        """Return whether a restore was interrupted, which leaves the backup as the only complete copy."""
        return os.path.exists(self._path("putting-back"))

    def renames(self):
        # type: () -> bool
        """Return whether every rollback restores the copy. The current data is then renamed instead of copied."""
        return bool(self.before().get("put_back") == "always")

    def restore_keep_copy(self):
        # type: () -> str
        """Set the current data aside and restore the copy; return the directory or suffix of the former."""
        marker = self._path("putting-back")
        if not os.path.exists(marker):
            write_json(marker, {"aside": self._unused_suffix() if self.renames() else self._put_aside()}, durable=True)
        aside = read_json(marker)["aside"]  # type: str
        for entry in self._copied():
            if self.renames():
                _rename_once(entry["path"], entry["path"] + aside)
            if entry["existed"]:
                tools.mirror_entry(self._path(entry["copy"]), entry["path"])
        os.unlink(marker)
        return aside

    def reinstate(self, aside):
        # type: (str) -> None
        """Undo restore_keep_copy(), given the directory that it returned."""
        for entry in self._copied():
            current = os.path.join(aside, os.path.basename(entry["copy"]))
            if os.path.lexists(current):
                tools.mirror_entry(current, entry["path"])

    def has_moved(self, keep):
        # type: (List[str]) -> bool
        """Return whether the service now uses other paths than those that were copied."""
        return bool(keep and self._copied()) and not {os.path.realpath(path) for path in keep} & {
            entry["path"] for entry in self._copied()
        }

    def _unused_suffix(self):
        # type: () -> str
        number = 1
        while any(os.path.lexists(entry["path"] + ASIDE.format(number)) for entry in self._copied()):
            number += 1
        return ASIDE.format(number)

    def _put_aside(self):
        # type: () -> str
        number = 1
        while os.path.exists(self._path("aside-{0}".format(number))):
            number += 1
        aside, partial = self._path("aside-{0}".format(number)), self._path("aside.partial")
        tools.remove_entry(partial)
        os.mkdir(partial, 0o700)
        for entry in self._copied():
            if os.path.exists(entry["path"]):
                tools.copy_entry(entry["path"], os.path.join(partial, os.path.basename(entry["copy"])))
        tools.sync_tree(partial)
        os.rename(partial, aside)
        return aside

    def mark_started(self):
        # type: () -> None
        """Record that the new version may have written files that the old one would misread."""
        if os.path.isdir(self.directory):
            write_json(self._path("started"), {"started": True}, durable=True)

    def started(self):
        # type: () -> bool
        return os.path.exists(self._path("started"))

    def forget_start(self):
        # type: () -> None
        tools.remove_file(self._path("started"))

    def mark_served(self):
        # type: () -> None
        if os.path.isdir(self.directory) and not self.served():
            write_json(self._path("served"), {"served": True}, durable=True)

    def served(self):
        # type: () -> bool
        return os.path.exists(self._path("served"))

    def listing(self):
        # type: () -> List[str]
        """Return the backed-up paths."""
        files = [entry["dest"] for entry in self._taken() if entry["existed"]]
        return files + [entry["path"] for entry in self._copied() if entry["existed"]]


def _to_keep(path, copy):
    # type: (str, str) -> Dict[str, Any]
    return {"path": path, "copy": copy, "existed": os.path.lexists(path)}


def _rename_once(path, aside):
    # type: (str, str) -> None
    """Rename a path unless that was done before; it then holds a possibly partial restore."""
    if os.path.lexists(path) and not os.path.lexists(aside):
        links.rename(path, aside)
