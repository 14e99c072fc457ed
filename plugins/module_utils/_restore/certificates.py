# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which certificates and keys a restore leaves as they are. Read-only.

They are renewed on their own schedule, and other services may share them. So those that exist stay, even in a directory
that is replaced. The backup's certificate and key return together, with the links to them, if the present ones are no
pair, or if only they have expired.

The files are recognized by their PEM content, so no setting is needed. An encrypted key is not matched to a certificate.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import ssl
import time

from .. import _annotations as t  # noqa: F401
from .._backup.contents import links_on
from .._backup.manifest import FILES
from .._backup.records import Manifest  # noqa: F401
from .._host.command import run_command
from .._host.paths import os_path
from .._host.procfs import read_text
from .._host.start_needs import key_pair_problems
from .._host.undo_points import UNDO
from .._runtime.layout import is_below
from .._runtime.view import is_small_file
from . import listing

CERTIFICATE = re.compile(r"(?m)^-----BEGIN CERTIFICATE-----([^-]+)-----END")
KEY = re.compile(r"(?m)^-----END [A-Z ]*PRIVATE KEY-----")
# In the output of openssl x509. Python's public functions read only a peer's or a CA's certificate.
NOT_AFTER = re.compile(r"Not After *: (.+ GMT)")
NAME = re.compile(r"\s(?:CN=|DNS:)([^,\s]+)")
ADDRESS = re.compile(r"IP Address:([^,\s]+)")
OPENSSL_SECONDS = 30
UNKNOWN = float("inf")

Pair = collections.namedtuple("Pair", ["certificate", "key"])


class Certificates(object):
    """directory: the backup, or a copy of its list and configuration. A path is a real one at the time of the backup."""

    def __init__(self, directory, manifest):
        # type: (str, Manifest) -> None
        self._copies = os.path.join(directory, FILES)
        self._replaced = [os_path(path) for path in manifest["configuration"]]
        self._supporting = [os_path(path) for path in manifest["supporting"]]
        self._links = {os_path(link): os_path(target) for link, target in manifest["links"].items()}
        self._directories = set()  # type: set[str]
        self._texts = {}  # type: dict[str, str]
        entries = _walk(self._copies) if UNDO in manifest else listing.entries(directory)  # an undo has no list
        self._read(entries, [os_path(path) for path in manifest["data"].values()])
        self._pem_files = sorted(path for path, text in self._texts.items() if _is_pem(text))
        self._other_files = sorted(set(self._texts) - set(self._pem_files))

        pairs = self._pairs()
        self._sound = [pair for pair in pairs if self._is_sound(pair)]
        sound_files = {path for pair in self._sound for path in pair}
        self._broken = [pair for pair in pairs if not sound_files.intersection(pair)]

    def _read(self, entries, data):
        # type: (t.Iterator[tuple[str, dict[str, t.Any]]], list[str]) -> None
        for path, entry in entries:
            if not listing.is_covered(path, self._replaced + self._supporting) or listing.is_covered(path, data):
                continue
            if entry["type"] == "directory":
                self._directories.add(path)
            elif entry["type"] == "link":
                self._links[path] = os_path(entry["target"])
            else:
                self._texts[path] = _text_of(self._copies + path)

    def _names(self, path):
        # type: (str) -> list[str]
        """Return the paths that led to a file, beginning with the one through the most links."""
        found = [(path, ())]  # type: list[tuple[str, tuple[str, ...]]]
        for name, followed in found:  # the list grows
            for link, target in sorted(self._links.items()):
                destination = os.path.normpath(os.path.join(os.path.dirname(link), target))
                if is_below(name, destination) and link not in followed and not is_below(link, destination):
                    through_link = link + name[len(destination) :]
                    found.append((through_link, followed + (link,)))  # pylint: disable=modified-iterating-list
        return [name for name, _followed in reversed(found)]

    def _is_in_use(self, path):
        # type: (str) -> bool
        """Return whether the settings may name a file. A directory can also hold copies and predecessors."""
        if path in self._supporting:
            return True
        for name in self._names(path):
            mention = re.compile(r"(?<![\w.-]){0}(?![\w.-])".format(re.escape(os.path.basename(name))))
            if any(mention.search(self._texts[other]) for other in self._other_files):
                return True
        return False

    def _pairs(self):
        # type: () -> list[Pair]
        in_use = [path for path in self._pem_files if self._is_in_use(path)]
        certificates = [path for path in in_use if CERTIFICATE.search(self._texts[path])]
        pairs = []
        for key in in_use:
            if KEY.search(self._texts[key]):
                pairs += [Pair(path, key) for path in certificates if _match(self._copies + path, self._copies + key)]
        return pairs

    def _present(self, path):
        # type: (str) -> str
        """Return the file that the server would get for one of the backup, if only what is missing returned."""
        for name in self._names(path):
            if os.path.isfile(name):
                return name
        return self._copies + path

    def _is_sound(self, pair):
        # type: (Pair) -> bool
        certificate = self._present(pair.certificate)
        if list(key_pair_problems(certificate, self._present(pair.key))):
            return False
        return not _has_expired(certificate) or _has_expired(self._copies + pair.certificate)

    def returning_files(self):
        # type: () -> list[str]
        """Return the backup's files that replace the present ones."""
        return sorted({path for pair in self._broken for path in pair})

    def returning_links(self):
        # type: () -> list[str]
        """Return the backup's links to those files."""
        names = [name for path in self.returning_files() for name in self._names(path)]
        return [link for link in sorted(self._links) if _leads_to(link, names)]

    def staying(self):
        # type: () -> list[str]
        """Return the present files, links and directories that stay within the replaced directories."""
        paths = set()  # type: set[str]
        for path in set(self._pem_files) - set(self.returning_files()):
            for name in self._names(path):
                if _is_pem(_text_of(name)):
                    paths.update(links_on(name), [os.path.realpath(name)])
        tops = {self._outermost_new(path) for path in paths if listing.is_covered(path, self._replaced)}
        return sorted(top for top in tops if not _leads_to(top, self._other_files))

    def _outermost_new(self, path):
        # type: (str) -> str
        """Return a path, or its outermost parent that is no directory in the backup."""
        while os.path.dirname(path) not in self._directories and path not in self._replaced:
            path = os.path.dirname(path)
        return path

    def renewed(self):
        # type: () -> list[str]
        """Return the names of the certificates that stay although they differ from the backup's."""
        paths = {pair.certificate for pair in self._sound}
        return sorted(self._names(path)[0] for path in paths if _text_of(self._present(path)) != self._texts[path])

    def replaced(self):
        # type: () -> list[str]
        """Return the names of the certificates that return with their keys, in place of unusable ones."""
        return sorted({self._names(pair.certificate)[0] for pair in self._broken})

    def expiries(self):
        # type: () -> dict[str, float]
        """Return the Unix time at which each certificate of the restored server expires, or UNKNOWN, by its name."""
        files = {pair.certificate: self._present(pair.certificate) for pair in self._sound}
        files.update((pair.certificate, self._copies + pair.certificate) for pair in self._broken)
        return {self._names(path)[0]: _expiry(file) for path, file in files.items()}


def _walk(copies):
    # type: (str) -> t.Iterator[tuple[str, dict[str, t.Any]]]
    """Yield what listing.entries() would for the copies in a directory."""
    for parent, directories, names in os.walk(copies):
        for name in directories + names:
            copy = os.path.join(parent, name)
            if os.path.islink(copy):
                entry = {"type": "link", "target": os.readlink(copy)}
            else:
                entry = {"type": "directory" if os.path.isdir(copy) else "file"}
            yield copy[len(copies) :], entry


def _leads_to(top, paths):
    # type: (str, list[str]) -> bool
    return any(is_below(path, top) for path in paths)


def _text_of(path):
    # type: (str) -> str
    return read_text(path) if is_small_file(path) else ""


def _is_pem(text):
    # type: (str) -> bool
    return bool(CERTIFICATE.search(text) or KEY.search(text))


def _match(certificate, key):
    # type: (str, str) -> bool
    try:
        ssl.create_default_context(ssl.Purpose.CLIENT_AUTH).load_cert_chain(certificate, key, password="")
    except (EnvironmentError, AttributeError):  # Python has this function from 2.7.9
        return False
    return True


def _decoded(path):
    # type: (str) -> str
    """Return the text of a file's first certificate, or "" if it has none or the node lacks openssl."""
    options = ["-noout", "-text", "-certopt", "no_issuer", "-nameopt", "sep_multiline,sname"]
    return run_command(["openssl", "x509", "-in", path] + options, stall_timeout=OPENSSL_SECONDS).out


def _expiry(path):
    # type: (str) -> float
    not_after = NOT_AFTER.search(_decoded(path))
    return ssl.cert_time_to_seconds(not_after.group(1)) if not_after else UNKNOWN


def _has_expired(path):
    # type: (str) -> bool
    return _expiry(path) < time.time()


def hosts_of(path):
    # type: (str) -> set[str]
    """Return the names and addresses for which a file's first certificate is issued, each name also without its domain."""
    text = _decoded(path)
    names = {name.lower() for name in NAME.findall(text)}
    return names | set(ADDRESS.findall(text)) | {name.partition(".")[0] for name in names}
