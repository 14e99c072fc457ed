# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Saves and restores the configuration, unit and environment files, which package scripts delete or overwrite.

Each file has an entry, which is stored in the record of the join:

path       where the file belongs
copy       where it is saved
leftovers  the .rpmsave and similar files that were already beside it
edited     whether it was the operator's rather than the package's; only in the entries of save()

Files below /run are not saved.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from ... import _annotations as t  # noqa: F401
from ..._host import files, links
from ..._packages.conffiles import has_digest
from ..._packages.package_manager import LEFT_BESIDE


def save(node, package, others, backup):
    # type: (t.Any, str, list[str], str) -> list[dict[str, t.Any]]
    """Copy the service's files, the package's conffiles and some others to a directory. Return their entries."""
    paths = list(node.service.files())
    paths += [conffile.location for conffile in node.packages.conffiles().listed(package)]
    paths += others
    entries = _copy_all(paths, backup)
    for entry in entries:
        entry["edited"] = not node.packages.brought(package, entry["path"])
    return entries


def _copy_all(paths, directory):
    # type: (list[str], str) -> list[dict[str, t.Any]]
    """Copy the files that exist, and the targets of those that are links. Return their entries."""
    existing = set()
    for named_path in paths:
        for path in (named_path, os.path.realpath(named_path)):
            if os.path.isfile(path) and not path.startswith("/run/"):
                existing.add(path)
    entries = []
    for number, path in enumerate(sorted(existing)):
        copy = os.path.join(directory, "{0}-{1}".format(number, os.path.basename(path)))
        files.copy_entry(path, copy)
        entries.append({"path": path, "copy": copy, "leftovers": _leftovers(path)})
    return entries


def current(node, package, saved, skipped, directory):
    # type: (t.Any, str, list[dict[str, t.Any]], list[str], str) -> list[dict[str, t.Any]]
    """Return the entries to restore: today's version of each file that the package did not bring, else the saved one.

    package: the data node's; "" for an archive. skipped: paths that keep their saved version in any case.
    Today's files are copied to the directory.
    """
    files.remove_entry(directory)
    os.mkdir(directory, 0o700)
    entries = {}
    for entry in saved:
        path = entry["path"]
        # A file that the operator had edited survived the join. If it is missing now, the operator has deleted it.
        was_deleted = path not in skipped and not os.path.lexists(path) and entry["edited"]
        if not was_deleted:
            entries[path] = entry

    unchanged_conffiles = []
    if package:
        for conffile in node.packages.conffiles().listed(package):
            if has_digest(conffile.location, conffile.digest):
                unchanged_conffiles.append(conffile.location)

    for todays in _copy_all(node.service.files() + list(entries), directory):
        path = todays["path"]
        if path in skipped or path in unchanged_conffiles:
            continue
        if package and node.packages.brought(package, path):
            continue
        if path in entries:
            entries[path] = dict(entries[path], copy=todays["copy"])
        else:
            entries[path] = todays
    return [entries[path] for path in sorted(entries)]


def runlevel_links(service):
    # type: (str) -> list[str]
    """Return the links that enable an init script."""
    return glob.glob("/etc/rc?.d/[SK][0-9][0-9]" + service)


def restore(entries):
    # type: (list[dict[str, t.Any]]) -> None
    """Put each entry's copy in its place, durably."""
    for entry in entries:
        make_parent(entry["path"])
        files.mirror_entry(entry["copy"], entry["path"])
        files.sync_tree(entry["path"])


def remove_leftovers(entries):
    # type: (list[dict[str, t.Any]]) -> None
    """Remove new .rpmsave and similar files: they may hold the license key."""
    for entry in entries:
        for path in set(_leftovers(entry["path"])) - set(entry["leftovers"]):
            files.remove_file(path)


def make_parent(path):
    # type: (str) -> None
    links.make_dirs(os.path.dirname(path), 0o755)


def _leftovers(path):
    # type: (str) -> list[str]
    """Return the files that a package manager has left beside a file."""
    return [path + suffix for suffix in LEFT_BESIDE if os.path.lexists(path + suffix)]
