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
    began, ended    Unix times. The backup has every write that was acknowledged before it began
    data            the real path of each part of the data
    configuration   the real paths that a restore replaces
    supporting      those that it restores only if they are missing
    absent          the requested paths that did not exist
    links           the target of each symbolic link on the way to a requested path
    package         the names in package/, the package itself first
    server, proof   the controller's description of the server, and of how the backup was proved
    bytes, allocated_bytes, files
    entries_sha256, sha256   of entries.jsonl, and of the manifest's other fields

The checksums reveal accidents. They are no signature: whoever can write a backup can also rewrite them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import json
import os
import socket

from .._errors import FleetError
from .._host.files import digest_of, sync_path
from .._host.paths import path_text, status
from .._host.store import native, read_json, replace
from .location import require_private

try:
    from typing import Any, Dict, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FORMAT = 1
FINISHED = "manifest.json"
PENDING = "manifest.pending"
ENTRIES = "entries.jsonl"
SUMS = "SHA256SUMS"
FILES = "files"
PACKAGE = "package"
CHOOSE_ANOTHER = "choose another backup with fleet_backup_name"


def is_finished(backup):
    # type: (str) -> bool
    """Return whether a backup has its manifest. Raises FleetError if the storage cannot say."""
    return status(os.path.join(backup, FINISHED), follow=False) is not None


def write(backup, manifest, name):
    # type: (str, Dict[str, Any], str) -> None
    """Write the manifest durably, as PENDING or FINISHED."""
    sealed = dict(manifest, sha256=_checksum(manifest))
    text = json.dumps(sealed, sort_keys=True, indent=2, separators=(",", ": ")) + "\n"
    replace(os.path.join(backup, name), text.encode("ascii"), durable=True)
    sync_path(backup)


def _checksum(manifest):
    # type: (Dict[str, Any]) -> str
    fields = {key: value for key, value in manifest.items() if key != "sha256"}
    text = json.dumps(fields, sort_keys=True, separators=(",", ":"))
    return hashlib.sha256(text.encode("ascii")).hexdigest()


def read(backup, name=FINISHED):
    # type: (str, str) -> Dict[str, Any]
    """Return a backup's manifest. Raises FleetError if there is none, or if it cannot be trusted."""
    if status(backup, follow=True) is None:
        raise FleetError("There is no backup {0}".format(path_text(backup)), remedy=CHOOSE_ANOTHER, reason="directory")
    path = os.path.join(backup, name)
    if status(path, follow=False) is None:
        problem = "The backup {0} is unfinished: it has no {1}".format(path_text(backup), name)
        raise FleetError(problem, remedy=CHOOSE_ANOTHER, reason="unfinished")
    require_private(backup)
    manifest = read_json(path)
    if manifest.get("format", FORMAT) != FORMAT:
        problem = "The backup {0} has format {1}".format(path_text(backup), manifest["format"])
        remedy = "use the release of the collection that wrote it, or a later one"
        raise FleetError(problem, "format {0}".format(FORMAT), remedy, reason="format")
    if manifest.get("sha256") != _checksum(manifest):
        raise altered(backup, name, "does not match its checksum")
    return manifest


def altered(backup, path, problem):
    # type: (str, str, str) -> FleetError
    """Return the error for an entry that is not as it was written. path is relative to the backup."""
    found = "The backup {0} is altered or damaged: {1} {2}".format(path_text(backup), path, problem)
    return FleetError(found, remedy="undo that, or " + CHOOSE_ANOTHER, reason="altered")


def require_own(backup, manifest, host):
    # type: (str, Dict[str, Any], str) -> None
    """Refuse a backup of another inventory name, or of another machine that had this one."""
    hostname = socket.gethostname()
    if manifest["host"] == host and _is_same_hostname(manifest["hostname"], hostname):
        return
    problem = "The backup {0} belongs to another host: {1}, with the host name {2}"
    raise FleetError(
        problem.format(path_text(backup), manifest["host"], manifest["hostname"]),
        "{0}, with the host name {1}".format(host, hostname),
        CHOOSE_ANOTHER + "; or, if this machine replaces that one, give it both names",
        reason="foreign",
    )


def _is_same_hostname(first, second):
    # type: (str, str) -> bool
    """Compare two host names, of which one may lack the domain."""
    shorter, longer = sorted([first.lower(), second.lower()], key=len)
    return shorter in (longer, longer.partition(".")[0])


def require_entries(backup, manifest):
    # type: (str, Dict[str, Any]) -> None
    """Check the list of entries against the manifest."""
    path = os.path.join(backup, ENTRIES)
    if status(path, follow=False) is None:
        raise altered(backup, ENTRIES, "is missing")
    if digest_of(path) != manifest["entries_sha256"]:
        raise altered(backup, ENTRIES, "does not match its checksum")


def entries(backup):
    # type: (str) -> Iterator[Dict[str, Any]]
    """Yield the entries, parents first. Call require_entries() before."""
    with open(os.path.join(backup, ENTRIES), "rb") as lines:
        for line in lines:
            yield native(json.loads(line.decode("ascii")))
