# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A swap's backup for a rollback, taken once and never overwritten.

before.json, files/  the state before any change; before.json is written last and marks it complete
keep/ and others     the paths that are copied while the service is stopped (keep_copy.py)
placed.json          the digest of each file that the upgrade puts in place, to tell later edits from it
installing/          the files and service state around the installation that is under way (service_state.py)
served               the new version was ready at least once and may have acknowledged writes
started              the new version may have run, and its additions to the data have not been moved aside
never-ran            the upgrade was rolled back before the new version had started
replaced/            other content that was overwritten: later edits and package manager leftovers

A restore loses no file content: what the backup lacks goes to replaced/ first. Files are compared by content, owner
and mode, not by time. A restore does not check the saved files for damage; verify() does.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import shutil

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files, links
from .._host.change_record import NEVER_RAN
from .._host.store import make_dir, read_json, write_json
from .._packages.package_manager import LEFT_BESIDE
from .keep_copy import KeepCopy, plan_entries

BEFORE = "before.json"
FILES = "files"
PLACED = "placed.json"
SERVED = "served"
STARTED = "started"

DIGEST_IN_NAME = 16
"""Digits of its digest that the name of a file in replaced/ has."""


class Backup(object):
    """The backup directory of one swap. A temporary one keeps what it overwrites in replaced/ of its parent."""

    def __init__(self, directory, parent=None):
        # type: (str, t.Optional[str]) -> None
        self.directory = directory
        self.keep_copy = KeepCopy(directory, self.before)
        self._replaced = os.path.join(parent or directory, "replaced")
        self._before = {}  # type: dict[str, t.Any]

    def _path(self, name):
        # type: (str) -> str
        return os.path.join(self.directory, name)

    # The record

    def before(self):
        # type: () -> dict[str, t.Any]
        """Return the state recorded before any change, or {}.

        taken (epoch), package, successor, displaced, put_back   facts of the upgrade
        enabled, runtime, folders                                the service's state
        files, beside, service                                   the replaced files, the package manager's leftovers
                                                                 beside them, and the service's files; see _save_file()
        keep                                                     the paths of the keep copy
        """
        if not self._before:  # cached, because it is read often during downtime
            self._before = read_json(self._path(BEFORE))
        return self._before

    def exists(self):
        # type: () -> bool
        """Return whether take() has completed."""
        return bool(self.before())

    def successor(self):
        # type: () -> str
        """Return the name of the new package if it differs from that of the old one, else ""."""
        return self.before().get("successor", "")

    def replaced_files(self):
        # type: () -> list[str]
        """Return the destinations that take() was given."""
        return [entry["dest"] for entry in self.before().get("files", [])]

    def former(self, dest):
        # type: (str) -> dict[str, t.Any]
        """Return the saved properties of a file, or {} if it was not saved or did not exist."""
        for entry in self._all_entries():
            if entry["dest"] == dest and entry["existed"]:
                return entry
        return {}

    def summary(self):
        # type: () -> dict[str, t.Any]
        """Return the directory and the backed-up paths, for the module's result."""
        saved = [entry["dest"] for entry in self._all_entries() if entry["existed"]]
        return {"dir": self.directory, "files": saved + self.keep_copy.paths()}

    def _all_entries(self):
        # type: () -> list[dict[str, t.Any]]
        before = self.before()
        return before.get("files", []) + before.get("beside", []) + before.get("service", [])

    def _entries_of(self, dests):
        # type: (t.Optional[list[str]]) -> list[dict[str, t.Any]]
        """Return the entries of these paths, by default those of the replaced files."""
        if dests is None:
            return self.before().get("files", [])
        return [entry for entry in self._all_entries() if entry["dest"] in dests]

    # Taking and removing the backup

    def take(self, dests, keep, facts):
        # type: (list[str], list[str], dict[str, t.Any]) -> None
        """Copy the service's files and those to be replaced, and record the facts and the paths to copy later.

        facts["service"] lists the service's files, each with its path and whether it stays across an installation.
        """
        files.remove_entry(self._path(FILES))
        make_dir(self._path(FILES))
        leftovers = []
        for dest in dests:
            for suffix in LEFT_BESIDE:
                leftovers.append(os.path.realpath(dest) + suffix)

        record = dict(facts, service=[], files=[], beside=[], tracks_edits=True)  # type: dict[str, t.Any]
        for number, service_file in enumerate(facts["service"]):
            entry = self._save_file(service_file["path"], "service-{0}".format(number))
            entry["stays"] = service_file["stays"]
            record["service"].append(entry)
        for number, dest in enumerate(dests):
            record["files"].append(self._save_file(dest, str(number)))
        for number, leftover in enumerate(leftovers, len(dests)):
            record["beside"].append(self._save_file(leftover, str(number)))
        record["keep"] = plan_entries(keep)

        files.sync_tree(self.directory)
        write_json(self._path(BEFORE), record, durable=True)

    def _save_file(self, dest, name):
        # type: (str, str) -> dict[str, t.Any]
        """Copy a file to files/NAME, and return its entry.

        An entry has dest and existed. If the file existed, it also has copy, sha256, uid, gid, mode and mtime.
        Only a regular file counts, or a link to one. Any other link has its target as link, with uid and gid.
        """
        if not os.path.isfile(dest):
            return _entry_without_file(dest)
        copy = os.path.join(FILES, name)
        shutil.copyfile(dest, self._path(copy))
        os.chmod(self._path(copy), 0o600)
        entry = dict(files.properties(dest), dest=dest, existed=True, copy=copy)
        entry["mtime"] = os.stat(dest).st_mtime
        entry["sha256"] = files.digest_of(self._path(copy))
        return entry

    def prepare(self, keep, now):
        # type: (list[str], float) -> None
        """Copy the settled files of the kept paths for a later swap, before which the caller turns clients away."""
        self.keep_copy.prepare(keep, now)

    def retire(self):
        # type: () -> None
        """Rename the backup of an earlier attempt to DIRECTORY.1, or the next free number."""
        number = 1
        while os.path.exists("{0}.{1}".format(self.directory, number)):
            number += 1
        os.rename(self.directory, "{0}.{1}".format(self.directory, number))
        self._before = {}

    def discard(self):
        # type: () -> None
        """Delete the backup, beginning with the file that marks it complete."""
        files.remove_file(self._path(BEFORE))
        files.remove_entry(self.directory)
        self._before = {}

    def verify(self):
        # type: () -> None
        """Raise FleetError if a saved file or a sealed keep copy is missing or modified."""
        for entry in self._all_entries():
            if not entry["existed"]:
                continue
            copy = self._path(entry["copy"])
            if not os.path.isfile(copy) or files.digest_of(copy) != entry["sha256"]:
                raise self._damage_error(copy)
        damaged = self.keep_copy.find_damaged()
        if damaged:
            raise self._damage_error(damaged)

    def _damage_error(self, copy):
        # type: (str) -> FleetError
        remedy = "restore it from a backup of the node, or move {0} away if nothing has to be restored"
        return FleetError(
            "the backup {0} is missing or was changed since it was made".format(copy),
            remedy=remedy.format(self.directory),
        )

    # Edits since the upgrade

    def tracks_edits(self):
        # type: () -> bool
        """Return false for the backup of an earlier release, which has neither placed.json nor installing/."""
        return bool(self.before().get("tracks_edits"))

    def mark_placed(self, digests):
        # type: (dict[str, str]) -> None
        """Record the digest of each file that the upgrade is about to place, by its destination."""
        if digests and digests != self.placed():
            write_json(self._path(PLACED), digests, durable=True)

    def placed(self):
        # type: () -> dict[str, str]
        """Return what mark_placed() has recorded."""
        return read_json(self._path(PLACED))

    def was_edited(self, dest):
        # type: (str) -> bool
        """Return whether a replaced file has content that is neither the saved nor the placed one."""
        if not os.path.isfile(dest):
            return False
        digest = files.digest_of(dest)
        saved_digest = self.former(dest).get("sha256")
        placed_digest = self.placed().get(dest)
        if digest in (saved_digest, placed_digest):
            return False
        if self.tracks_edits():
            return True
        # Without placed.json, only a change after the new version's first response is known to be an edit.
        return self.has_served() and os.path.getmtime(dest) > os.path.getmtime(self._path(SERVED))

    # Restoring files

    def are_files_as_before(self, dests=None):
        # type: (t.Optional[list[str]]) -> bool
        """Return whether these files, by default the replaced ones, are as they were saved."""
        return all(_is_as_before(entry) for entry in self._entries_of(dests))

    def restore_files(self, dests=None):
        # type: (t.Optional[list[str]]) -> list[str]
        """Restore these files, by default the replaced ones; return those that changed."""
        return self._restore(self._entries_of(dests))

    def restore_leftovers(self):
        # type: () -> bool
        """Remove new package manager leftovers such as .dpkg-dist and restore earlier ones. Return whether any were."""
        return bool(self._restore(self.before().get("beside", [])))

    def restore_service_files(self, include_packaged):
        # type: (bool) -> list[str]
        """Restore the operator's service files, or all of them; return those that changed."""
        entries = self.before().get("service", [])
        if not include_packaged:
            entries = [entry for entry in entries if entry["stays"]]
        return self._restore(entries)

    def _restore(self, entries):
        # type: (list[dict[str, t.Any]]) -> list[str]
        """Restore the files that differ from their entries, and return them. One that did not exist is removed."""
        for entry in entries:
            files.discard_new(entry["dest"])
        emptied = [entry["dest"] for entry in entries if self._was_placed_through_link(entry)]
        for dest in emptied:
            files.remove_file(links.resolve(dest))
        different = [entry for entry in entries if not _is_as_before(entry)]
        for entry in different:
            self.save_unknown(entry["dest"])
            if entry["existed"]:
                copy = self._path(entry["copy"])
                files.replace_file(copy, entry["dest"], entry["uid"], entry["gid"], entry["mode"], entry.get("mtime"))
            elif "link" in entry:
                files.replace_with_link(entry["dest"], entry["link"], entry["uid"], entry["gid"])
            else:
                files.remove_file(entry["dest"])
        return emptied + [entry["dest"] for entry in different]

    def _was_placed_through_link(self, entry):
        # type: (dict[str, t.Any]) -> bool
        """Return whether a link that led nowhere now leads to the file that the upgrade has placed."""
        dest = entry["dest"]
        if "link" not in entry or not os.path.islink(dest) or not os.path.isfile(dest):
            return False
        return files.digest_of(dest) == self.placed().get(dest)

    def save_unknown(self, dest):
        # type: (str) -> None
        """Save dest in replaced/ before it is overwritten, unless the backup already has its content."""
        if not os.path.isfile(dest):
            return
        digest = files.digest_of(dest)
        copy = os.path.join(self._replaced, "{0}-{1}".format(os.path.basename(dest), digest[:DIGEST_IN_NAME]))
        if digest == self.former(dest).get("sha256") or os.path.exists(copy):
            return
        make_dir(self._replaced)
        files.replace_file(dest, copy, os.geteuid(), os.getegid(), 0o600)

    # How far the new version got

    def mark_started(self):
        # type: () -> None
        """Record that the new version may have written files that the old one would misread."""
        if os.path.isdir(self.directory):
            write_json(self._path(STARTED), {"started": True}, durable=True)

    def has_started(self):
        # type: () -> bool
        return os.path.exists(self._path(STARTED))

    def forget_start(self):
        # type: () -> None
        files.remove_file(self._path(STARTED))

    def mark_never_ran(self):
        # type: () -> None
        """Record that only the old version has run. The file is empty, so that it fits on a full disk."""
        if os.path.isdir(self.directory):
            os.close(os.open(self._path(NEVER_RAN), os.O_WRONLY | os.O_CREAT, 0o600))

    def mark_served(self):
        # type: () -> None
        """Record that the new version may have acknowledged writes. The marker keeps the time of the first call."""
        if os.path.isdir(self.directory) and not self.has_served():
            write_json(self._path(SERVED), {"served": True}, durable=True)

    def has_served(self):
        # type: () -> bool
        return os.path.exists(self._path(SERVED))


def _entry_without_file(dest):
    # type: (str) -> dict[str, t.Any]
    entry = {"dest": dest, "existed": False}  # type: dict[str, t.Any]
    if os.path.islink(dest):
        info = os.lstat(dest)
        entry.update(link=os.readlink(dest), uid=info.st_uid, gid=info.st_gid)
    return entry


def _is_as_before(entry):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a file has its saved content, owner and mode, is still the same link, or is still no file."""
    if "link" in entry and not files.is_directory(entry["dest"]):  # a directory in its place may hold data
        return os.path.islink(entry["dest"]) and os.readlink(entry["dest"]) == entry["link"]
    if not entry["existed"]:
        return not os.path.isfile(entry["dest"])
    if not os.path.exists(entry["dest"]):
        return False
    current = files.properties(entry["dest"])
    return all(current[name] == entry[name] for name in current)
