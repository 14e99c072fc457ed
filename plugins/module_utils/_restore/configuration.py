# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the configuration, the service's files and the links to the data.

The current files are first saved in STATE_DIR/configuration.dbfleet-newer-N, under their own paths. Package scripts both
read and rewrite configuration, so it is placed before an installation and again after it. A supporting file that exists
keeps its current content, unless it defines the service, and a link to such a file stays if it resolves. certificates.py
has the exceptions for TLS. Data within a configuration directory is left alone, and so are sockets and pipes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.contents import followed, outermost
from .._backup.manifest import FILES
from .._host import files, links
from .._host.paths import list_dir, os_path, path_text
from .._host.store import make_dir
from .._packages.package_manager import LEFT_BESIDE
from .._runtime.layout import is_below
from . import listing
from .certificates import Certificates
from .host import Host  # noqa: F401
from .record import Record  # noqa: F401
from .states import INSTALLED


class Configuration(object):
    """The configuration of a prepared restore. Each method can be repeated."""

    def __init__(self, record, host):
        # type: (Record, Host) -> None
        self._record = record
        self._host = host
        manifest = record.fields["manifest"]
        self._replaced = [os_path(path) for path in manifest["configuration"]]
        self._supporting = [os_path(path) for path in manifest["supporting"]]
        self._absent = [os_path(path) for path in manifest["absent"]]
        self._links = sorted((os_path(link), os_path(target)) for link, target in manifest["links"].items())
        self._from_backup = os.path.join(record.workspace, FILES)
        self._saved = record.base + record.fields["suffix"]
        self._spared = [place.live for place in record.places()] + record.bases() + host.untouched_files()
        self._spared += [links.resolve(record.state_dir), os.path.normpath(os_path(record.fields["directory"]))]

    def save(self):
        # type: () -> None
        """Copy all that the restore or a package script may change, and record what happens to each path."""
        in_backup = self._replaced + self._supporting
        added = self._absent + self._host.added_files()
        removed = [path for path in added if not listing.is_covered(path, in_backup)]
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

        certificates = Certificates(self._record.workspace, self._record.fields["manifest"])
        for name in certificates.renewed():
            self._record.note("The certificate {0} was changed after the backup, and stays".format(path_text(name)))
        for name in certificates.replaced():
            note = "The certificate {0} had expired or lacked its key, so both are the backup's again"
            self._record.note(note.format(path_text(name)))
        fields = self._record.fields
        fields["saved"] = saved
        fields["kept"] = kept
        fields["placed"] = taken + removed + certificates.returning_files()
        fields["kept_certificates"] = certificates.staying()
        fields["kept_links"] = [link for link in self._supporting_links() if link not in certificates.returning_links()]

    def _supporting_links(self):
        # type: () -> list[str]
        """Return the backup's links that lead neither to the data, nor to the configuration or the service's files."""
        data = [os_path(path) for path in self._record.fields["manifest"]["data"].values()]
        definition = [path for path in self._supporting if self._host.defines_service(path)]
        found = []
        for link, _target in self._links:
            destination = followed(link, dict(self._links))
            is_on_the_way = any(is_below(path, destination) for path in data + self._replaced + definition)
            if not is_on_the_way and not listing.is_covered(destination, data) and not self._host.defines_service(link):
                found.append(link)
        return found

    def place(self):
        # type: () -> None
        parents = [os.path.dirname(path) for path in self._replaced + self._supporting]
        listing.make_directories(self._record.workspace, parents)
        for path in self._record.fields["kept"]:
            self._mirror(path, self._saved, "")
        for path in self._record.fields["placed"]:
            self._mirror(path, self._from_backup, "")
        for path in self._record.fields.get("kept_certificates", []):  # a record of 0.6.0 has none
            self._mirror(path, self._saved, "")
        kept_links = self._record.fields.get("kept_links", [])
        for link, target in self._links:
            if link not in kept_links or not _has_content(link):
                self._place_link(link, target)

    def put_back(self):
        # type: () -> None
        """Undo place()."""
        for link, _target in self._links:
            if os.path.lexists(link + self._record.fields["suffix"]):
                files.remove_file(link)
                links.rename(link + self._record.fields["suffix"], link)
        for path in self._record.fields["saved"]:
            self._mirror(path, self._saved, "")

    def _place_link(self, link, target):
        # type: (str, str) -> None
        if os.path.realpath(link) == os.path.realpath(os.path.join(os.path.dirname(link), target)):
            return
        aside = link + self._record.fields["suffix"]
        is_packages_own = os.path.islink(link) and self._record.has(INSTALLED)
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
        placeholders = [os_path(path) for path in self._record.fields["manifest"].get("placeholders", [])]
        listing.make_placeholders(self._record.workspace, placeholders, self._host.owner_of)
        certificates = self._record.fields.get("kept_certificates", [])
        placed = self._record.fields["placed"]
        tops = placed + [place.source for place in self._record.places()]
        for path, entry in listing.entries(self._record.workspace):
            owner = self._host.owner_of(entry)
            is_parent = any(is_below(os.path.dirname(top), path) for top in tops)
            if not os.path.lexists(path):
                continue
            if listing.is_covered(path, certificates):
                if os.path.realpath(path) == path:  # a link may lead to other services' files
                    _renumber(path, entry, owner)
            elif is_parent and entry["uid"] != 0:
                listing.give(links.resolve(path), owner, entry["mode"])
            elif listing.is_covered(path, placed):
                listing.give(path, owner, entry["mode"])
            elif is_parent or path in self._record.fields["kept"]:
                _renumber(path, entry, owner)


def _renumber(path, entry, owner):
    # type: (str, dict[str, t.Any], tuple[int, int]) -> None
    """Give a path to the present numbers of its entry's user and group, if it has the former ones."""
    former = (entry["uid"], entry["gid"])
    if owner == former or not os.path.exists(path):
        return
    current = files.ownership(path)
    if (current["uid"], current["gid"]) == former:
        listing.give(links.resolve(path), owner, current["mode"])


def _has_content(path):
    # type: (str) -> bool
    """Return whether a path leads to a file, or to a directory that is not empty."""
    if os.path.isdir(path):
        return bool(list_dir(path))
    return os.path.exists(path)
