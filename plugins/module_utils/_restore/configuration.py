# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the configuration, the service's files and the links to the data.

The current files are first saved in STATE_DIR/configuration.dbfleet-newer-N, under their own paths. Package scripts both
read and rewrite configuration, so it is placed before an installation and again after it. A supporting file that exists
keeps its current content, unless it defines the service. Data within a configuration directory is left alone,
and so are sockets and pipes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._backup.contents import outermost
from .._backup.manifest import FILES
from .._host import files, links
from .._host.paths import list_dir, os_path
from .._host.store import make_dir
from .._packages.package_manager import LEFT_BESIDE
from .._runtime.layout import is_below
from . import listing
from .host import Host  # noqa: F401 (read by type comments)
from .record import Record  # noqa: F401 (read by type comments)

try:
    from typing import List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Configuration(object):
    """The configuration of a prepared restore. Each method can be repeated."""

    def __init__(self, record, host):
        # type: (Record, Host) -> None
        self._record = record
        self._host = host
        manifest = record["manifest"]
        self._replaced = [os_path(path) for path in manifest["configuration"]]
        self._supporting = [os_path(path) for path in manifest["supporting"]]
        self._absent = [os_path(path) for path in manifest["absent"]]
        self._links = sorted((os_path(link), os_path(target)) for link, target in manifest["links"].items())
        self._from_backup = os.path.join(record.workspace, FILES)
        self._saved = record.base + record["suffix"]
        self._spared = [place.live for place in record.places()] + record.bases() + host.untouched_files()
        self._spared += [links.resolve(record.state_dir), os.path.normpath(os_path(record["directory"]))]

    def save(self):
        # type: () -> None
        """Copy all that the restore or a package script may change, and record what happens to each path."""
        in_backup = self._replaced + self._supporting
        added = self._absent + self._host.added_files()
        removed = [path for path in added if not _is_covered(path, in_backup)]
        present = [path for path in self._supporting if os.path.exists(path)]
        kept = [path for path in present if not self._host.defines_service(path)]
        taken = [path for path in in_backup if path not in kept]
        for path in taken:  # so that the installation leaves no new ones
            kept += [path + suffix for suffix in LEFT_BESIDE]

        saved = outermost(in_backup + removed + kept + self._host.service_files())
        make_dir(self._saved)
        for path in saved:
            self._mirror(path, "", self._saved)
        files.sync_tree(self._saved)
        self._record.save(saved=saved, kept=kept, placed=taken + removed)

    def place(self):
        # type: () -> None
        parents = [os.path.dirname(path) for path in self._replaced + self._supporting]
        listing.make_directories(self._record.workspace, parents)
        for path in self._record["kept"]:
            self._mirror(path, self._saved, "")
        for path in self._record["placed"]:
            self._mirror(path, self._from_backup, "")
        for link, target in self._links:
            self._place_link(link, target)

    def put_back(self):
        # type: () -> None
        """Undo place()."""
        for link, _target in self._links:
            if os.path.lexists(link + self._record["suffix"]):
                files.remove_file(link)
                links.rename(link + self._record["suffix"], link)
        for path in self._record["saved"]:
            self._mirror(path, self._saved, "")

    def _place_link(self, link, target):
        # type: (str, str) -> None
        if os.path.realpath(link) == os.path.realpath(os.path.join(os.path.dirname(link), target)):
            return
        aside = link + self._record["suffix"]
        is_packages_own = os.path.islink(link) and self._record.has("installed")
        if os.path.lexists(link) and not os.path.lexists(aside) and not is_packages_own:
            links.rename(link, aside)
        files.remove_file(link)
        links.make_dirs(os.path.dirname(link), 0o755)
        with links.inside(link) as safe:
            os.symlink(target, safe)

    def _mirror(self, path, origin, destination):
        # type: (str, str, str) -> None
        """Make a path below one root what it is below another. The node's own root is ""."""
        if any(is_below(path, spared) or path.startswith(spared + ".dbfleet-") for spared in self._spared):
            return
        source = origin + path
        target = destination + path
        if any(is_below(spared, path) for spared in self._spared):
            for name in sorted(set(list_dir(source) + list_dir(target))):
                self._mirror(os.path.join(path, name), origin, destination)
        elif not os.path.lexists(source):
            if not files.is_special(target):
                files.remove_entry(target)
        elif files.tree_listing(source) != files.tree_listing(target):
            links.make_dirs(os.path.dirname(target), 0o755)
            files.mirror_entry(source, target)
            files.sync_tree(target)
            files.sync_path(os.path.dirname(target))

    def give_owners(self):
        # type: () -> None
        """Give the files, and the service's directories above them and the data, to the accounts of their names."""
        placed = self._record["placed"]
        tops = placed + [place.source for place in self._record.places()]
        for path, entry in listing.entries(self._record.workspace):
            owner = self._host.owner_of(entry)
            is_services_parent = entry["uid"] != 0 and any(is_below(os.path.dirname(top), path) for top in tops)
            if not os.path.lexists(path):
                continue
            if is_services_parent:
                listing.give(links.resolve(path), owner, entry["mode"])
            elif _is_covered(path, placed):
                listing.give(path, owner, entry["mode"])
            elif path in self._record["kept"]:
                current = files.ownership(path)
                if (current["uid"], current["gid"]) == (entry["uid"], entry["gid"]):
                    listing.give(links.resolve(path), owner, current["mode"])


def _is_covered(path, tops):
    # type: (str, List[str]) -> bool
    return any(is_below(path, top) for top in tops)
