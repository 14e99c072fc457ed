# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format 1 of a full backup, which every later release must read.

    files/PATH     data and configuration, under their real paths on the host
    package/FILE   the package, archive or image of the version
    entries.jsonl  a line for each of those entries, parents first: path, type (directory, file or link), uid, gid,
                   user, group, mode and mtime; size and sha256 of a file; target of a link
    SHA256SUMS     the same checksums, for sha256sum -c
    manifest.json  written last. Until the backup is proved, it is called manifest.pending

The manifest has:

    format, name, product, version
    host, hostname  the inventory name, and the machine's own
    machine         from 0.7.0: its id and addresses (machine.py)
    began, ended    Unix times. The backup has every write that was acknowledged before it began
    rank            from 0.8.0: its place among the host's backups (order.py)
    data            the real path of each part of the data
    configuration   the real paths that a restore replaces
    supporting      those that it restores only if they are missing
    placeholders    optional: directories and files that the server writes, without their content
    left_out        optional: setting, path and reason of each file that the settings name, and that the backup lacks
    groups          optional: user and group of each membership through which the service reads its files
    absent          the requested paths that did not exist
    links           the target of each symbolic link on the way to a requested path
    package         the names in package/, the package itself first
    server, proof   the controller's description of the server, and of how the backup was proved
    proof.damage    from 0.7.0: why the backup is not whole, each cause with id, message and accepted; or []
    bytes, allocated_bytes, files
    entries_sha256, sha256   of entries.jsonl, and of the manifest's other fields

The checksums reveal accidents. They are no signature: whoever can write a backup can also rewrite them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import numbers
import os
import re
import socket
import stat

from .. import _annotations as t  # noqa: F401
from .. import _limits
from .._errors import FleetError
from .._host.files import sync_path
from .._host.paths import path_text, status, unreadable
from .._host.store import native, replace
from .location import require_private, watching
from .machine import has_hostname
from .records import Manifest  # noqa: F401

FORMAT = 1
FINISHED = "manifest.json"
PENDING = "manifest.pending"
ENTRIES = "entries.jsonl"
SUMS = "SHA256SUMS"
FILES = "files"
PACKAGE = "package"
CHOOSE_ANOTHER = "choose another backup with fleet_backup_name"
MAX_DEPTH = 32
"""Of the manifest's lists and objects. The parser recurses, and so does all that handles its result."""
MAX_LINE_BYTES = 64 << 10
"""Of an entry, which has at most two paths."""
SHAPE = (
    (str, ("name", "product", "version", "host", "hostname", "entries_sha256")),
    (numbers.Real, ("began", "ended", "bytes", "allocated_bytes", "files")),
    (list, ("configuration", "supporting", "absent", "package")),
    (dict, ("data", "links", "server")),
)  # type: t.Any
"""The fields that every manifest has, by type."""
_ESCAPE = re.compile(r"\\.")
_TEXT = re.compile(r'"[^"]*"')


def is_finished(backup):
    # type: (str) -> bool
    """Return whether a backup has its manifest. Raises FleetError if the storage cannot say."""
    return status(os.path.join(backup, FINISHED), follow=False) is not None


def write(backup, manifest, name):
    # type: (str, Manifest, str) -> None
    """Write the manifest durably, as PENDING or FINISHED."""
    sealed = dict(manifest, sha256=_checksum(manifest))
    text = json.dumps(sealed, sort_keys=True, indent=2, separators=(",", ": ")) + "\n"
    _limits.MANIFEST.check(path_text(os.path.join(backup, name)), len(text))
    replace(os.path.join(backup, name), text.encode("ascii"), durable=True)
    sync_path(backup)


def _checksum(manifest):
    # type: (Manifest) -> str
    fields = {key: value for key, value in manifest.items() if key != "sha256"}
    text = json.dumps(fields, sort_keys=True, separators=(",", ":"))
    return hashlib.sha256(text.encode("ascii")).hexdigest()


def read(backup, name=FINISHED):
    # type: (str, str) -> Manifest
    """Return a backup's manifest. Raises FleetError if there is none, or if it cannot be trusted."""
    if status(backup, follow=True) is None:
        raise FleetError("There is no backup {0}".format(path_text(backup)), remedy=CHOOSE_ANOTHER, reason="directory")
    path = os.path.join(backup, name)
    if status(path, follow=False) is None:
        problem = "The backup {0} is unfinished: it has no {1}".format(path_text(backup), name)
        raise FleetError(problem, remedy=CHOOSE_ANOTHER, reason="unfinished")
    require_private(backup)
    manifest = _parse(backup, name)  # type: t.Any
    if not isinstance(manifest.get("format"), int):
        raise altered(backup, name, "has no valid field format")
    if manifest["format"] != FORMAT:
        problem = "The backup {0} has format {1}".format(path_text(backup), manifest["format"])
        remedy = "use the release of the collection that wrote it, or a later one"
        raise FleetError(problem, "format {0}".format(FORMAT), remedy, reason="format")
    if manifest.get("sha256") != _checksum(manifest):
        raise altered(backup, name, "does not match its checksum")
    for kind, fields in SHAPE:
        for field in fields:
            if not isinstance(manifest.get(field), kind):
                raise altered(backup, name, "has no valid field " + field)
    return manifest


def peek(backup):
    # type: (str) -> Manifest
    """Return the rank and the fields of SHAPE that a manifest still has. Its backup may be damaged or unfinished."""
    try:
        manifest = _parse(backup, FINISHED)
    except FleetError:
        return {}
    found = {}  # type: t.Any
    for kind, fields in SHAPE + ((numbers.Real, ("rank",)),):
        for field in fields:
            if isinstance(manifest.get(field), kind):
                found[field] = manifest[field]
    return found


def _parse(backup, name):
    # type: (str, str) -> dict[str, t.Any]
    """Return the JSON object in a file. Raises FleetError if it is none, or exceeds a limit."""
    if _size_of_file(backup, name) > _limits.MANIFEST.maximum:
        raise altered(backup, name, "exceeds the limit of " + _limits.MANIFEST.text)
    path = os.path.join(backup, name)
    try:
        text = _limits.MANIFEST.read(path).decode("utf-8")
        if _is_too_deep(text):
            raise altered(backup, name, "exceeds the limit of {0} levels of nesting".format(MAX_DEPTH))
        content = native(json.loads(text))
    except ValueError:
        raise altered(backup, name, "is not valid JSON")
    except EnvironmentError as error:
        raise unreadable(path, error)
    if not isinstance(content, dict):
        raise altered(backup, name, "is not a JSON object")
    return content


def _size_of_file(backup, name):
    # type: (str, str) -> int
    """Raise FleetError for anything but a regular file. Reading a pipe or a device may never end."""
    info = status(os.path.join(backup, name), follow=True)
    if info is None:
        raise altered(backup, name, "is missing")
    if not stat.S_ISREG(info.st_mode):
        raise altered(backup, name, "is not a regular file")
    return info.st_size


def _is_too_deep(text):
    # type: (str) -> bool
    structure = _TEXT.sub("", _ESCAPE.sub("", text))
    depth = 0
    for character in structure:
        if character in "[{":
            depth += 1
        elif character in "]}":
            depth -= 1
        if depth > MAX_DEPTH:
            return True
    return False


def altered(backup, path, problem):
    # type: (str, str, str) -> FleetError
    """Return the error for an entry that is not as it was written. path is relative to the backup."""
    found = "The backup {0} is altered or damaged: {1} {2}".format(path_text(backup), path, problem)
    return FleetError(found, remedy="undo that, or " + CHOOSE_ANOTHER, reason="altered")


def is_own(manifest, host):
    # type: (Manifest, str) -> bool
    """Return whether a backup has this machine's inventory name and host name."""
    return bool(manifest["host"] == host and has_hostname(manifest))


def require_own(backup, manifest, host):
    # type: (str, Manifest, str) -> None
    """Refuse a backup of another inventory name, or of another machine that had this one."""
    if is_own(manifest, host):
        return
    problem = "The backup {0} belongs to another host: {1}, with the host name {2}"
    raise FleetError(
        problem.format(path_text(backup), manifest["host"], manifest["hostname"]),
        "{0}, with the host name {1}".format(host, socket.gethostname()),
        CHOOSE_ANOTHER + "; or, if this machine replaces that one, give it both names",
        reason="foreign",
    )


def require_host(backup, manifest, host):
    # type: (str, Manifest, str) -> None
    """Refuse a backup in the directory of another inventory name than its own."""
    if manifest["host"] == host:
        return
    problem = "The backup {0} belongs to {1}, but is among those of {2}"
    remedy = "move it to the directory of {0}, and pass -e fleet_backup_host={0}; or {1}"
    raise FleetError(
        problem.format(path_text(backup), manifest["host"], host),
        remedy=remedy.format(manifest["host"], CHOOSE_ANOTHER),
        reason="foreign",
    )


def require_entries(backup, manifest):
    # type: (str, Manifest) -> None
    """Check the list of entries against the manifest."""
    digest = hashlib.sha256()
    for line in _lines(backup):
        digest.update(line)
    if digest.hexdigest() != manifest["entries_sha256"]:
        raise altered(backup, ENTRIES, "does not match its checksum")


def entries(backup):
    # type: (str) -> t.Iterator[dict[str, t.Any]]
    """Yield the entries, parents first. Call require_entries() before."""
    for line in _lines(backup):
        yield native(json.loads(line.decode("ascii")))


def _lines(backup):
    # type: (str) -> t.Iterator[bytes]
    """Yield the lines of the list. One that cannot be an entry ends the reading, however long the file is."""
    with watching(backup):
        _size_of_file(backup, ENTRIES)
        with open(os.path.join(backup, ENTRIES), "rb") as stream:
            for line in iter(lambda: stream.readline(MAX_LINE_BYTES), b""):
                if not line.startswith(b'{"') or not line.endswith(b"}\n"):
                    raise altered(backup, ENTRIES, "has a line that is not an entry")
                yield line
