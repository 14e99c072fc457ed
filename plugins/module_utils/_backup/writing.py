# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes a full backup in two stages: copy() leaves it pending, and finish() adds the proof and the manifest.

A backup that fails is removed at once, and one that was killed is removed by the next. The state directory records
which one that is, because another machine may be writing under the same inventory name. A finished one is never removed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket
import stat
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import files, links
from .._host.mounts import mount_table
from .._host.paths import free_space, os_path, path_text
from .._host.store import read_json, write_json
from .._runtime.layout import is_below
from .._text import byte_size
from . import damage, groups, location, machine, manifest, order, streams
from .contents import Contents, Size, measure, outermost  # noqa: F401 (Size is read by type comments)
from .disk_watch import writing_in
from .job import is_full
from .meter import Meter
from .records import Manifest  # noqa: F401
from .verify import read_back
from .writer import Writer

UNFINISHED = "full-backup-unfinished.json"
HEADROOM = 0.1
"""The share of the data's size that must stay free if the backup is on the server's disk."""
COMPACTION_FACTOR = 2
"""CouchDB asks for twice a file's size to compact it. A default backup must leave that too."""
MAKE_ROOM = "free some, for example by deleting old backups, or choose another fleet_backup_dir"


class Backup(object):
    """The backup that the options of node_backup name."""

    def __init__(self, options):
        # type: (dict[str, t.Any]) -> None
        self.options = options
        self.directory = options["directory"]
        self.state_dir = os_path(options["state_dir"])
        self.path = location.path_of(self.directory, options["host"], options["name"])

    def check(self, contents, size):
        # type: (Contents, Size) -> dict[str, t.Any]
        """Return the result of a dry run. Raises FleetError if the backup cannot be written."""
        if manifest.is_finished(self.path):
            return self._existing()
        self._require_location(contents)
        disk = free_space(self.path)
        needed = size.on_disk + streams.RESERVE
        shares_disk = any(free_space(path)["device"] == disk["device"] for path in contents.data.values())
        if shares_disk:
            needed += int(HEADROOM * size.on_disk)
        if shares_disk and self._is_default():
            needed += COMPACTION_FACTOR * size.largest_file
        leftover = unfinished(self.state_dir)
        if leftover and free_space(leftover)["device"] == disk["device"]:
            disk["free"] += measure([leftover], Meter()).on_disk
        figures = {"bytes": size.on_disk, "free_bytes": disk["free"], "shares_disk": shares_disk}
        if disk["total"] and disk["free"] < needed:
            problem = "There is not enough disk space for the backup: {0} has {1} free"
            problem = problem.format(self.directory, byte_size(disk["free"]))
            raise FleetError(problem, byte_size(needed), MAKE_ROOM, reason="space", **figures)
        return dict(figures, changed=True, path=path_text(self.path))

    def _is_default(self):
        # type: () -> bool
        return os.path.normpath(os_path(self.directory)) == os.path.join(self.state_dir, location.IN_STATE_DIR)

    def _require_location(self, contents):
        # type: (Contents) -> None
        own_directory = path_text(os.path.dirname(self.path))  # in /var/lib, that of a host "influxdb" is its data
        location.require_apart(own_directory, contents.tops())
        if self._is_default():
            return
        location.require_lasting(own_directory, self.state_dir)
        location.require_directory(self.directory)
        location.require_mounted(self.directory)
        self._require_same_mount()
        location.require_private_share(self.directory)
        parent = os.path.dirname(self.path)
        if os.path.exists(parent):
            location.require_private(parent)
        else:
            parent = os.path.dirname(parent)
        if not os.access(parent, os.W_OK):
            remedy = "mount it for writing; on NFS, let the user to whom root is mapped write there"
            raise FleetError("Root cannot write in {0}".format(path_text(parent)), remedy=remedy, reason="directory")

    def _require_same_mount(self):
        # type: () -> None
        """Refuse the bare mount point of a share that has vanished during the last backup. It need not be declared."""
        record = _record(self.state_dir)
        parent = os.path.dirname(self.path)
        was_here = os.path.dirname(os_path(record.get("path", ""))) == parent
        if was_here and not _is_mounted(record) and not os.path.isdir(parent):
            problem = "{0} was mounted when the last backup began, but is not now".format(record["mount"])
            remedy = "mount it. To keep the backups on this disk instead, create {0} with mode 0700"
            raise FleetError(problem, remedy=remedy.format(path_text(parent)), reason="directory")

    def copy(self, copy_data, meter, prove=None, find_losses=None):
        # type: (t.Callable[[dict[str, str], Writer, str], None], Meter, t.Any, t.Any) -> dict[str, t.Any]
        """Copy everything and read it back. The functions are the product's: for its live data, a trial and damage.py."""
        meter.begin("measuring")
        contents = Contents(self.options)
        size = measure(contents.tops() + contents.package, meter)
        checked = self.check(contents, size)
        if not checked["changed"]:
            return checked
        discard(self.state_dir, meter)
        self._remove_stale_package(contents)
        if os.path.lexists(self.path):
            problem = "{0} exists, and this node did not begin it".format(path_text(self.path))
            raise FleetError(problem, remedy="run the playbook again, which chooses a new name", reason="foreign")
        self._record_as_unfinished()
        try:
            self._create()
            with location.watching(self.path):
                meter.begin("copying", size.length)
                written = self._fill(contents, copy_data, meter)
                self._read_back(written, meter)
                written["ended"] = time.time()
                written["proof"] = self._prove(written, meter, prove, find_losses)
                manifest.write(self.path, written, manifest.PENDING)
        except Exception as error:
            _discard_after_failure(self.state_dir)
            if is_full(error):
                problem = "The disk space ran out while the backup was written to {0}".format(self.directory)
                raise FleetError(problem, remedy=MAKE_ROOM, reason="space")
            raise
        return self._result(written, changed=True)

    def _record_as_unfinished(self):
        # type: () -> None
        record = {"path": path_text(self.path), "mount": location.mount_of(self.directory).point}
        with writing_in(self.state_dir):
            write_json(os.path.join(self.state_dir, UNFINISHED), record, durable=True)

    def _remove_stale_package(self, contents):
        # type: (Contents) -> None
        """Remove the package that a killed run has staged beside the backups."""
        stage = os.path.join(os.path.dirname(self.path), location.PACKAGE_BESIDE_BACKUPS)
        if not any(is_below(path, stage) for path in contents.package):
            files.remove_entry(stage)

    def _prove(self, written, meter, prove, find_losses):
        # type: (Manifest, Meter, t.Any, t.Any) -> dict[str, t.Any]
        """Return as much of the proof as the node can give, with the findings of any damage."""
        findings = []
        if find_losses:
            meter.begin("looking for lost files")
            findings = damage.of_new_backup(damage.Stored(self.path, written, meter), self.state_dir, find_losses)
        losses = [found for found in findings if found["severity"] == "blocker"]
        if losses:
            return {"method": "read", "detail": "the server is damaged", "damage": losses}
        proof = {}  # type: dict[str, t.Any]
        if prove:
            with writing_in(self.state_dir):
                proof.update(prove(self.path, written, self.state_dir, meter))
        if findings:
            proof["unchecked"] = "; ".join(found["message"] for found in findings)
        return proof

    def _create(self):
        # type: () -> None
        parent = os.path.dirname(self.path)
        for directory in (os_path(self.directory), parent, self.path):
            if not os.path.isdir(directory):
                os.mkdir(directory, 0o700)
                files.sync_path(os.path.dirname(os.path.normpath(directory)))
        location.require_private(parent)
        location.require_private(self.path, forbidden=stat.S_IRWXG | stat.S_IRWXO)

    def _fill(self, contents, copy_data, meter):
        # type: (Contents, t.Callable[[dict[str, str], Writer, str], None], Meter) -> Manifest
        """Copy the files, and return the manifest."""
        written = {key: self.options[key] for key in ("name", "host", "product", "version", "server")}  # type: t.Any
        written.update(format=manifest.FORMAT, hostname=socket.gethostname(), began=time.time())
        written["rank"] = max(written["began"], order.next_rank(self.directory, self.options["host"]))
        written["machine"] = machine.describe()
        with Writer(self.path, meter) as writer:
            copy_data(contents.data, writer, self.state_dir)
            if contents.data and not writer.totals["files"]:
                paths = ", ".join(sorted(path_text(path) for path in contents.data.values()))
                raise FleetError("There is no data to back up in {0}".format(paths), reason="source")
            _copy_configuration(contents, writer)
            for path in contents.package:
                writer.add_package(path)
        written.update(contents.described())
        written.update(writer.totals)
        if not written["server"].get("container"):  # its accounts come with its image
            written["groups"] = groups.memberships(manifest.entries(self.path), contents.data.values())
        written["entries_sha256"] = files.digest_of(os.path.join(self.path, manifest.ENTRIES))
        return written

    def _read_back(self, written, meter):
        # type: (Manifest, Meter) -> None
        try:
            read_back(self.path, written, meter)
        except FleetError as error:
            if error.facts.get("reason") != "altered":
                raise
            remedy = "check the storage of {0}, which did not return what was written".format(self.directory)
            raise FleetError(error.problem, remedy=remedy, **error.facts)

    def finish(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        """Write the manifest of a pending backup, with its proof."""
        if manifest.is_finished(self.path):
            return self._existing()
        if check_mode:
            return {"changed": True, "path": path_text(self.path)}
        with location.watching(self.path):
            written = manifest.read(self.path, manifest.PENDING)
            manifest.require_own(self.path, written, self.options["host"])
            written["proof"] = self.options["proof"]
            manifest.write(self.path, written, manifest.FINISHED)
            os.unlink(os.path.join(self.path, manifest.PENDING))
        files.remove_file(os.path.join(self.state_dir, UNFINISHED))
        return self._result(written, changed=True)

    def _existing(self):
        # type: () -> dict[str, t.Any]
        written = manifest.read(self.path)
        manifest.require_own(self.path, written, self.options["host"])
        return self._result(written, changed=False)

    def _result(self, written, changed):
        # type: (Manifest, bool) -> dict[str, t.Any]
        top = os.path.join(path_text(self.path), manifest.FILES)
        return {
            "changed": changed,
            "path": path_text(self.path),
            "data": {part: top + path for part, path in written["data"].items()},
            "bytes": written["allocated_bytes"],
            "files": written["files"],
            "began": written["began"],
            "seconds": round(written["ended"] - written["began"], 3),
            "proof": written.get("proof", {}),
            "left_out": written.get("left_out", []),
        }


def _copy_configuration(contents, writer):
    # type: (Contents, Writer) -> None
    """Add the configuration and the supporting files. A file that one of their links leads to is a supporting one."""
    found = []
    for path in outermost(contents.configuration + contents.supporting):
        found += writer.add_configuration(path, omit=contents.data.values())
    for link in found:
        if os.path.isfile(link):
            target = contents.resolve(path_text(link))
            writer.add_file(target)
            contents.supporting.append(target)
    for path in contents.placeholders:
        writer.add_placeholder(path)


def _record(state_dir):
    # type: (str) -> dict[str, t.Any]
    """Return the path of the unfinished backup, and from 0.8.0 its mount; or {}."""
    return read_json(os.path.join(state_dir, UNFINISHED))


def _is_mounted(record):
    # type: (dict[str, t.Any]) -> bool
    point = os_path(record.get("mount", os.sep))
    return point == os.sep or point in mount_table()


def _is_out_of_reach(record):
    # type: (dict[str, t.Any]) -> bool
    """Return whether the storage of the unfinished backup is away, so that the backup may still exist."""
    if "path" not in record:
        return False
    parent = os.path.dirname(os_path(record["path"]))
    return not _is_mounted(record) or not location.is_reachable(parent)


def unfinished(state_dir):
    # type: (str) -> str
    """Return the path of the backup that this node has left unfinished, or ""."""
    path = os_path(_record(state_dir).get("path", ""))
    if path and os.path.isdir(path) and not manifest.is_finished(path):
        return path
    return ""


def discard(state_dir, meter):
    # type: (str, Meter) -> dict[str, t.Any]
    """Remove the backup that this node has left unfinished. While its storage is away, the record stays."""
    path = unfinished(state_dir)
    if path:
        meter.begin("removing an unfinished backup")
        files.remove_file(os.path.join(path, manifest.PENDING))  # first, so that the rest can never be finished
        for entry in links.tree(path):
            files.remove_entry(entry)
            meter.add()
    if not _is_out_of_reach(_record(state_dir)):
        files.remove_file(os.path.join(state_dir, UNFINISHED))
    return {"changed": bool(path)}


def _discard_after_failure(state_dir):
    # type: (str) -> None
    try:
        discard(state_dir, Meter())
    except (EnvironmentError, FleetError):  # the first error says more, and the next backup tries again
        pass
