# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings that a version change adds to a CouchDB node and removes again: the maintenance flag and the former formats."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import functools
import os
import re

from ..._host import files, run_state, store
from ..._packages import package_manager
from ..._runtime.current import runtime
from ..api.api import api_version
from . import config, damage, ini, live_file, marked

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Version = Tuple[int, ...]
except ImportError:  # Python 2.7 on the node has no typing
    pass

READS_BOTH = (3, 4)
"""The first version that reads the checksums and password hashes that 3.4 and 3.5 write."""

FORMATS_FILE = "default.d/00-dbfleet-rollback.ini"
"""Every other file but default.ini overrides it, and the configuration API never writes to it."""
FORMATS = (
    (("couchdb", "write_xxhash_checksums"), "false"),
    (("chttpd_auth", "upgrade_hash_on_auth"), "false"),
    # CouchDB prefers [chttpd_auth] for these two, so the operator's value wins in either section.
    (("couch_httpd_auth", "pbkdf2_prf"), "sha"),
    (("couch_httpd_auth", "iterations"), "10"),
)
FORMATS_TEXT = functools.reduce(
    lambda text, setting: ini.put(text, *setting),
    FORMATS,
    "; Added by dbfleet.upgrade: keeps checksums and password hashes readable by CouchDB 3.3 and earlier.\n"
    "; Once no node needs a rollback to such a version, delete this file and restart CouchDB.\n",
)
SHA1_HASH = "-pbkdf2:sha-", "-pbkdf2-"
"""Two prefixes of the same kind of administrator's hash. Before 3.4, CouchDB takes a value with the first for a password."""

PACKAGED = ("default.", "nouveau.yaml")
"""Prefixes of the files that an upgrade replaces. User settings belong in local.ini and local.d."""
LEFT_BESIDE = package_manager.LEFT_BESIDE + (".dpkg-tmp", files.NEW)


def release(text):
    # type: (str) -> Version
    return api_version({"version": text})


def formats_path(etc, layout):
    # type: (str, Any) -> str
    """An image's default.d ends with the container."""
    paths = [os.path.join(etc, name) for name in (FORMATS_FILE, FORMATS_FILE.replace("default.d", "local.d"))]
    return str(layout.resolve(paths[0] if layout.is_mounted(paths[0]) else paths[1]))


def rollback_versions(state_dir):
    # type: (str) -> List[str]
    """Return the versions that the node's backups can restore."""
    ids = [re.match(r"couchdb-([^-~]+)-[^-~]+$", name) for name in run_state.backups(os.path.join(state_dir, "backup"))]
    return [found.group(1) for found in ids if found]


class OwnSettings(object):
    """Plans the edits of a configuration directory, and applies them."""

    def __init__(self, etc, state_dir):
        # type: (str, str) -> None
        self.formats_file = formats_path(etc, runtime().layout)
        self._etc = etc
        self._state_dir = state_dir
        self._record = os.path.join(state_dir, "maintenance_flag.json")
        packaged = os.path.join(etc, "default.ini")
        self._paths = [
            path
            for path in config.ini_files(etc)
            if runtime().layout.resolve(path) != self.formats_file and path != packaged
        ]

    def has_formats(self):
        # type: () -> bool
        return os.path.exists(self.formats_file) or any(
            marked.keeps_formats(live_file.read(path)) for path in self._paths
        )

    def needs_formats(self, source, version, members=()):
        # type: (str, str, Iterable[str]) -> bool
        """Return whether the former formats must be set when a node that ran source starts version.

        Once they were off, newer files may exist, so they are never turned on again: their absence is what refuses the rollback.
        """
        if release(source) < READS_BOTH <= release(version):
            return True
        readers = [version] + list(members) + rollback_versions(self._state_dir)
        return self.has_formats() and min(release(one) for one in readers) < READS_BOTH

    def planned(self, with_formats):
        # type: (bool) -> List[str]
        """Return the ini files, without default.ini and the flag, as the next version will find them."""
        return ([self._formats_text()] if with_formats else []) + [
            _unmarked(live_file.read(path)) for path in self._paths
        ]

    def prepare(self, source, version, members, apply):
        # type: (str, str, Iterable[str], bool) -> List[str]
        """Make version start in maintenance mode and with files that it can read. Return the changed paths."""
        changed = self._set_formats(self.needs_formats(source, version, members), apply)
        last = self._paths[-1] if self._paths else os.path.join(self._etc, "local.ini")
        if apply:
            self._remember_flag(last, version)
            damage.rule_out(
                os.path.join(self._state_dir, "backup", "couchdb-{0}-{1}".format(source, version)), self._paths
            )
        for path in self._paths:
            changed += self._edit(path, functools.partial(_prepared, version, path == last), apply)
        return changed

    def settle(self, version, apply):
        # type: (str, bool) -> List[str]
        """Let a node that serves with version restart in service. Return the changed paths."""
        changed = self._set_formats(self.has_formats() and release(version) >= READS_BOTH, apply)
        record = store.read_json(self._record)
        for path in self._paths:
            changed += self._edit(path, functools.partial(_settled, record.get(path)), apply)
        if apply:
            files.remove_file(self._record)
        return changed

    def preserved(self):
        # type: () -> List[str]
        """Return the files and directories that no package may change."""
        names = [
            name for name in os.listdir(self._etc) if not name.startswith(PACKAGED) and not name.endswith(LEFT_BESIDE)
        ]
        formats = [self.formats_file] if os.path.exists(self.formats_file) else []
        return [os.path.join(self._etc, name) for name in sorted(names)] + formats

    def _remember_flag(self, path, version):
        # type: (str, str) -> None
        record, text = store.read_json(self._record), _readable(live_file.read(path), version)
        if path not in record:
            record[path] = {
                "values": ini.values(text, config.IN_MAINTENANCE),
                "section": ini.has_section(text, "couchdb"),
            }
            record[path]["content"] = base64.b64encode(live_file.encode(text)).decode("ascii")
            store.make_dir(self._state_dir)
            store.write_json(self._record, record, durable=True)

    def _formats_text(self):
        # type: () -> str
        """An existing file stays as it is, with the operator's edits."""
        return live_file.read(self.formats_file) if os.path.exists(self.formats_file) else FORMATS_TEXT

    def _set_formats(self, wanted, apply):
        # type: (bool, bool) -> List[str]
        if wanted == os.path.exists(self.formats_file):
            return []
        if apply and wanted:
            live_file.create(self.formats_file, self._formats_text())
        elif apply:
            files.remove_file(self.formats_file)
        return [self.formats_file]

    def _edit(self, path, change, apply):
        # type: (str, Callable[[str], str], bool) -> List[str]
        before = live_file.read(path)
        if change(before) == before:
            return []
        own = marked.KEYS + tuple(("admins", line.key) for line in _sha1_administrators(before))
        ini.require_same(path, before, change(before), own)
        if apply:
            live_file.edit(path, change, own)
        return [path]


def _prepared(version, is_last, text):
    # type: (str, bool, str) -> str
    text = _readable(text, version)
    return ini.put(text, config.IN_MAINTENANCE, "true") if is_last else text


def _readable(text, version):
    # type: (str, str) -> str
    """Remove the marked blocks, and spell the administrators' hashes as version does."""
    text = _unmarked(text)
    for line in _sha1_administrators(text) if release(version) < READS_BOTH else ():
        name = ("admins", line.key)
        text = ini.assign(
            text, name, [value.replace(SHA1_HASH[0], SHA1_HASH[1], 1) for value in ini.values(text, name)]
        )
    return text


def _sha1_administrators(text):
    # type: (str) -> List[ini.Line]
    return [
        line for line in ini.scan(text) if line.section == "admins" and line.key and line.value.startswith(SHA1_HASH[0])
    ]


def _unmarked(text):
    # type: (str) -> str
    """An interrupted run of an earlier release may also have left its flag outside its blocks, through the API."""
    bare = marked.without_blocks(text)
    if len(ini.values(bare, config.IN_MAINTENANCE)) == len(ini.values(text, config.IN_MAINTENANCE)):
        return bare
    return ini.assign(bare, config.IN_MAINTENANCE, ["false"] * len(ini.values(bare, config.IN_MAINTENANCE)))


def _settled(former, text):
    # type: (Optional[Dict[str, Any]], str) -> str
    """Restore the recorded bytes. If another line has changed, restore only the flag, and remove a section that was added for it."""
    if not former:
        return _unmarked(text)
    recorded = live_file.decode(base64.b64decode(former["content"])) if "content" in former else None
    if recorded is not None and _other_lines(recorded) == _other_lines(text):
        return recorded
    lines = ini.scan(ini.assign(_unmarked(text), config.IN_MAINTENANCE, former["values"]))
    added = [
        number
        for number, line in enumerate(lines)
        if line.is_header and line.section == "couchdb" and not former["section"]
    ]
    return ini.without_headers(lines, added)


def _other_lines(text):
    # type: (str) -> List[Tuple[str, str]]
    """Return what setting the flag leaves alone. CouchDB's writer changes line endings and empty lines, and may repeat the header."""
    flag = config.IN_MAINTENANCE
    lines = [(line.section, line.text.rstrip("\r\n")) for line in ini.scan(text) if (line.section, line.key) != flag]
    return [line for line in lines if line[1] not in ("", "[{0}]".format(flag[0]))]
