# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Saves and restores the configuration, unit and environment files, which package scripts delete or overwrite."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from ..._host import files, links
from ..._packages.conffiles import has_digest
from ..._packages.package_manager import LEFT_BESIDE

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def save(node, package, others, backup):
    # type: (Any, str, List[str], str) -> List[Dict[str, Any]]
    """Copy the files, and the targets of those that are links, into the backup directory. Return their entries."""
    named = node.service.files() + [one.location for one in node.packages.conffiles().listed(package)] + others
    return [dict(entry, edited=not node.packages.brought(package, entry["path"])) for entry in _copies(named, backup)]


def _copies(named, directory):
    # type: (List[str], str) -> List[Dict[str, Any]]
    paths = {
        path
        for one in named
        for path in (one, os.path.realpath(one))
        if os.path.isfile(path) and not path.startswith("/run/")
    }
    entries = []
    for number, path in enumerate(sorted(paths)):
        copy = os.path.join(directory, "{0}-{1}".format(number, os.path.basename(path)))
        files.copy_entry(path, copy)
        entries.append({"path": path, "copy": copy, "leftovers": _leftovers(path)})
    return entries


def current(node, package, saved, skipped, directory):
    # type: (Any, str, List[Dict[str, Any]], List[str], str) -> List[Dict[str, Any]]
    """Return the entries to restore: today's version of each file that the package did not bring, and otherwise the saved one.

    A saved file that the operator had edited survived the join. If it is missing now, it was deleted, and is not restored.
    package is "" for an archive.
    """
    files.remove_entry(directory)
    os.mkdir(directory, 0o700)
    known = {
        one["path"]: one for one in saved if one["path"] in skipped or os.path.lexists(one["path"]) or not one["edited"]
    }
    listed = node.packages.conffiles().listed(package) if package else []
    shipped = [one.location for one in listed if has_digest(one.location, one.digest)]
    for entry in _copies(node.service.files() + list(known), directory):
        path = entry["path"]
        if path not in skipped + shipped and not (package and node.packages.brought(package, path)):
            known[path] = dict(known.get(path, entry), copy=entry["copy"])
    return [known[path] for path in sorted(known)]


def runlevel_links(service):
    # type: (str) -> List[str]
    """Return the links that enable an init script."""
    return glob.glob("/etc/rc?.d/[SK][0-9][0-9]" + service)


def restore(entries):
    # type: (List[Dict[str, Any]]) -> None
    for entry in entries:
        make_parent(entry["path"])
        files.mirror_entry(entry["copy"], entry["path"])
        files.sync_tree(entry["path"])


def remove_leftovers(entries):
    # type: (List[Dict[str, Any]]) -> None
    """Remove new .rpmsave and similar files: they may hold the license key."""
    for entry in entries:
        for path in set(_leftovers(entry["path"])) - set(entry["leftovers"]):
            files.remove_file(path)


def make_parent(path):
    # type: (str) -> None
    links.make_dirs(os.path.dirname(path), 0o755)


def _leftovers(path):
    # type: (str) -> List[str]
    return [path + suffix for suffix in LEFT_BESIDE if os.path.lexists(path + suffix)]
