# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a backup from its storage, and compares it with its manifest.

Owners, modes, times and links are not compared: not every storage keeps them, and a restore takes them from the list.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import stat

from .. import _annotations as t  # noqa: F401
from .._host.files import sync_path
from .._host.paths import list_dir, os_path, path_text, status
from . import streams
from .location import watching
from .manifest import FILES, PACKAGE, altered, entries, require_entries
from .records import Manifest  # noqa: F401
from .without_data import is_left_out

OF_FILE_SERVERS = re.compile(r"\.DS_Store$|\._|\.AppleDouble$|\.?@|Thumbs\.db$|desktop\.ini$", re.IGNORECASE)
"""The names of what a NAS and its clients add. Outside files/ and package/, any other may be the operator's."""


def read_back(backup, manifest, meter):
    # type: (str, Manifest, t.Any) -> None
    """Flush each entry of a new backup, and then check it."""
    meter.begin("reading back", manifest["bytes"])
    require_entries(backup, manifest)
    for entry in entries(backup):
        if entry["type"] != "link":
            sync_path(os.path.join(backup, os_path(entry["path"])))
        _check(backup, entry, meter)
    for directory in (FILES, PACKAGE):
        sync_path(os.path.join(backup, directory))


def verify_listing(backup, manifest, meter):
    # type: (str, Manifest, t.Any) -> list[str]
    """Raise FleetError for the first file that is missing or of another size. extract.py checks the content.

    Return what others have added, relative to the backup. Only listed entries are ever copied, so it does no harm.
    """
    meter.begin("listing")
    require_entries(backup, manifest)
    listed = set()  # of hashes, which take a fraction of the paths' memory
    for entry in entries(backup):
        listed.add(hash(entry["path"]))
        if entry["type"] == "file" and not is_left_out(manifest, entry):
            stored_file(backup, entry)
        meter.add()
    strays = [name for name in list_dir(backup) if OF_FILE_SERVERS.match(name)]
    strays += [
        os.path.join(os.pardir, name) for name in list_dir(os.path.dirname(backup)) if OF_FILE_SERVERS.match(name)
    ]
    for top in (FILES, PACKAGE):
        strays += _unlisted(backup, top, listed, meter)
    return sorted(path_text(path) for path in strays)


def _unlisted(backup, top, listed, meter):
    # type: (str, str, set[int], t.Any) -> t.Iterator[str]
    """Yield the outermost paths below a directory of the backup whose hashes are not listed."""
    for parent, directories, names in os.walk(os.path.join(backup, top)):
        for name in directories + names:
            path = os.path.relpath(os.path.join(parent, name), backup)
            if hash(path_text(path)) in listed:
                continue
            yield path
            if name in directories:
                directories.remove(name)
        meter.add()


def stored_file(backup, entry):
    # type: (str, dict[str, t.Any]) -> str
    """Return the path of an entry's file. Raises FleetError if that is missing or has another size."""
    path = os.path.join(backup, os_path(entry["path"]))
    with watching(backup):
        info = status(path, follow=False)
        if info is None or not stat.S_ISREG(info.st_mode):
            raise altered(backup, entry["path"], "is missing")
    if info.st_size != entry["size"]:
        raise altered(backup, entry["path"], "has {0} bytes instead of {1}".format(info.st_size, entry["size"]))
    return path


def require_checksum(backup, entry, digest):
    # type: (str, dict[str, t.Any], str) -> None
    if digest != entry["sha256"]:
        raise altered(backup, entry["path"], "does not match its checksum")


def _check(backup, entry, meter):
    # type: (str, dict[str, t.Any], t.Any) -> None
    meter.add()
    if entry["type"] != "file":
        return
    with io.open(stored_file(backup, entry), "rb") as reader:
        streams.drop_cache(reader.fileno())
        require_checksum(backup, entry, streams.checksum(reader, meter))
        streams.drop_cache(reader.fileno())  # the server has better use for the memory
