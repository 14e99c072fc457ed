# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings that a version change adds to a CouchDB node and removes again.

A cluster member's maintenance flag goes into the last ini file, so that it starts in maintenance mode. The file is
recorded first. Afterwards it gets the recorded bytes back, or only its former flag if another line has changed.

The former formats are the checksums and password hashes that 3.3 can read. A file of ours selects them from the upgrade
across 3.4 on. A later change empties it unless its version, a member or a backup is older than 3.4, and so does a
cleanup. Only the end of a rollback to such a version removes it, because later ones crash on a file that has vanished.
Whether an operator's setting overrides it is seen in config_checks.py.

Edits also remove the marked blocks of earlier releases, and respell administrators' SHA-1 hashes for a version before
3.4. An edit that would change any other setting fails.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import functools
import os
import re

from ... import _annotations as t
from ..._host import files, run_state, store
from ..._packages import package_manager
from ..._runtime.current import runtime
from ..._version_rules.couchdb import READS_BOTH, REREADS_INI_FILES
from ..api.api import api_version
from . import config, damage, ini, live_file, marked

Version = t.Tuple[int, ...]


FORMATS_FILE = "default.d/00-dbfleet-rollback.ini"
"""Every other file but default.ini overrides it, and the configuration API never writes to it."""
FORMATS = (
    # 3.5 writes xxHash checksums by default.
    (("couchdb", "write_xxhash_checksums"), "false"),
    # 3.4.0 and 3.5 replace a user's hash at the next login by default.
    (("chttpd_auth", "upgrade_hash_on_auth"), "false"),
    # 3.4 hashes new passwords with SHA-256 and 600,000 iterations by default. CouchDB prefers [chttpd_auth] for these
    # two, so the operator's value wins in either section.
    (("couch_httpd_auth", "pbkdf2_prf"), "sha"),
    (("couch_httpd_auth", "iterations"), "10"),
)
"""The names and values of the settings that keep the former formats."""


def _new_formats_text():
    # type: () -> str
    text = (
        "; Added by dbfleet.upgrade: keeps checksums and password hashes readable by CouchDB 3.3 and earlier.\n"
        "; The playbook dbfleet.upgrade.cleanup ends the rollback to such a version, and empties this file.\n"
    )
    for name, value in FORMATS:
        text = ini.put(text, name, value)
    return text


FORMATS_TEXT = _new_formats_text()
EMPTIED_TEXT = "; Emptied by dbfleet.upgrade. Delete this file only while CouchDB is stopped.\n"

# Two prefixes of the same kind of administrator's hash. Before 3.4, CouchDB takes a value with the new one for a
# password.
NEW_SHA1_PREFIX = "-pbkdf2:sha-"
OLD_SHA1_PREFIX = "-pbkdf2-"

PACKAGED = ("default.", "nouveau.yaml")
"""Prefixes of the files that an upgrade replaces. User settings belong in local.ini and local.d."""
LEFT_BESIDE = package_manager.LEFT_BESIDE + (".dpkg-tmp", files.NEW)
"""Suffixes of the files that a package manager or an interrupted edit leaves beside a configuration file."""

BACKUP_NAME = re.compile(r"couchdb-(?P<source>[^-~]+)-[^-~]+$")


def release(text):
    # type: (str) -> Version
    """Return a version such as "3.4.3" as a tuple."""
    return api_version({"version": text})


def formats_path(etc, layout):
    # type: (str, t.Any) -> str
    """Return the path of the file that keeps the former formats."""
    path = os.path.join(etc, FORMATS_FILE)
    if not layout.is_mounted(path):  # an image's default.d ends with the container
        path = os.path.join(etc, FORMATS_FILE.replace("default.d", "local.d"))
    return str(layout.resolve(path))


def backup_directory(state_dir, source, target):
    # type: (str, str, str) -> str
    """Return the directory of the backup for an upgrade from the version source to the version target."""
    return os.path.join(state_dir, "backup", "couchdb-{0}-{1}".format(source, target))


def rollback_versions(state_dir):
    # type: (str) -> list[str]
    """Return the versions that the node's backups can restore."""
    versions = []
    for name in run_state.backups(os.path.join(state_dir, "backup")):
        match = BACKUP_NAME.match(name)
        if match:
            versions.append(match.group("source"))
    return versions


class OwnSettings(object):
    """Plans the edits of a configuration directory. Its methods make them only if apply is true."""

    def __init__(self, etc, state_dir):
        # type: (str, str) -> None
        self.formats_file = formats_path(etc, runtime().layout)
        self._etc = etc
        self._state_dir = state_dir
        self._record_path = os.path.join(state_dir, "maintenance_flag.json")
        self._paths = [path for path in config.ini_files(etc) if self._is_editable(path)]

    def _is_editable(self, path):
        # type: (str) -> bool
        """Return whether an ini file is neither that of the formats nor the package's default.ini."""
        if runtime().layout.resolve(path) == self.formats_file:
            return False
        return path != os.path.join(self._etc, "default.ini")

    def has_formats(self):
        # type: () -> bool
        """Return whether our file, or a marked block of an earlier release, sets the former formats."""
        if self._has_formats_file():
            return True
        return any(marked.keeps_formats(live_file.read(path)) for path in self._paths)

    def _has_formats_file(self):
        # type: () -> bool
        """Return whether our file exists, and was not emptied."""
        return any(line.key for line in ini.scan(live_file.read(self.formats_file)))

    def needs_formats(self, source, version, members=()):
        # type: (str, str, t.Iterable[str]) -> bool
        """Return whether the former formats must be set when a node that ran source starts version.

        members has the versions of the cluster's members.
        """
        if READS_BOTH.is_crossed(release(source), release(version)):
            return True
        readers = [version] + list(members) + rollback_versions(self._state_dir)
        # Once they were off, newer files may exist, so they are never turned on again: their absence is what refuses
        # the rollback.
        if not self.has_formats():
            return False
        return any(not READS_BOTH.applies_to(release(reader)) for reader in readers)

    def planned(self, with_formats):
        # type: (bool) -> list[str]
        """Return the ini files, without default.ini and the flag, as the next version will find them."""
        texts = []
        if with_formats:
            texts.append(self._formats_text())
        for path in self._paths:
            texts.append(_unmarked(live_file.read(path)))
        return texts

    def prepare(self, source, version, members, apply, in_maintenance=True):
        # type: (str, str, t.Iterable[str], bool, bool) -> list[str]
        """Make version start with files that it can read, in maintenance mode or not. Return the changed paths."""
        changed = self._set_formats(self.needs_formats(source, version, members), source, apply)
        last_path = self._paths[-1] if self._paths else os.path.join(self._etc, "local.ini")
        if apply:
            if in_maintenance:
                self._remember_flag(last_path, version)
            damage.rule_out(backup_directory(self._state_dir, source, version), self._paths)
        if not in_maintenance:  # up to 0.4.0, a single node got the flag too
            changed += self._restore_flag(apply)
        for path in self._paths:
            change = functools.partial(_prepared, version=version, with_flag=in_maintenance and path == last_path)
            changed += self._edit(path, change, apply)
        return changed

    def settle(self, version, apply):
        # type: (str, bool) -> list[str]
        """Let a node that serves with version restart in service. Return the changed paths."""
        keeps_formats = self.has_formats() and READS_BOTH.applies_to(release(version))
        changed = self._set_formats(keeps_formats, version, apply)
        changed += self._restore_flag(apply)
        if apply:
            files.remove_file(self._record_path)
        return changed

    def _restore_flag(self, apply):
        # type: (bool) -> list[str]
        """Remove our maintenance flag from the files. Return the changed paths."""
        record = store.read_json(self._record_path)
        changed = []
        for path in self._paths:
            change = functools.partial(_settled, former=record.get(path))
            changed += self._edit(path, change, apply)
        return changed

    def preserved(self):
        # type: () -> list[str]
        """Return the files and directories that no package may change."""
        paths = []
        for name in sorted(os.listdir(self._etc)):
            if not name.startswith(PACKAGED) and not name.endswith(LEFT_BESIDE):
                paths.append(os.path.join(self._etc, name))
        if os.path.exists(self.formats_file):
            paths.append(self.formats_file)
        return paths

    def _remember_flag(self, path, version):
        # type: (str, str) -> None
        """Record a file as it is without our flag. An earlier record stays, because the file may have the flag now."""
        record = store.read_json(self._record_path)
        text = _readable(live_file.read(path), version)
        if path in record:
            return
        record[path] = {
            "values": ini.values(text, config.IN_MAINTENANCE),
            "section": ini.has_section(text, "couchdb"),
            "content": base64.b64encode(live_file.encode(text)).decode("ascii"),
        }
        store.make_dir(self._state_dir)
        store.write_json(self._record_path, record, durable=True)

    def _formats_text(self):
        # type: () -> str
        """Return the text of the formats file. An existing one stays as it is, with the operator's edits."""
        if self._has_formats_file():
            return live_file.read(self.formats_file)
        return FORMATS_TEXT

    def _set_formats(self, is_wanted, running, apply):
        # type: (bool, str, bool) -> list[str]
        """Write, empty or remove the formats file under a running version. Return the changed paths."""
        if is_wanted == self._has_formats_file():
            return []
        if apply:
            if is_wanted:
                live_file.create(self.formats_file, self._formats_text())
            elif REREADS_INI_FILES.applies_to(release(running)):
                live_file.create(self.formats_file, EMPTIED_TEXT)
            else:
                files.remove_file(self.formats_file)
        return [self.formats_file]

    def _edit(self, path, change, apply):
        # type: (str, t.Callable[[str], str], bool) -> list[str]
        """Change a file, and return the changed paths. Fail, even without apply, if other keys would change."""
        before = live_file.read(path)
        after = change(before)
        if after == before:
            return []
        own_keys = list(marked.KEYS) + _administrators_with_new_sha1_prefix(before)
        ini.require_same(path, before, after, own_keys)
        if apply:
            live_file.edit(path, change, own_keys)
        return [path]


def _prepared(text, version, with_flag):
    # type: (str, str, bool) -> str
    """Return a file as version is to find it at its start."""
    text = _readable(text, version)
    if with_flag:
        return ini.put(text, config.IN_MAINTENANCE, "true")
    return text


def _readable(text, version):
    # type: (str, str) -> str
    """Remove the marked blocks, and spell the administrators' hashes as version does."""
    text = _unmarked(text)
    if READS_BOTH.applies_to(release(version)):
        return text
    for name in _administrators_with_new_sha1_prefix(text):
        hashes = [value.replace(NEW_SHA1_PREFIX, OLD_SHA1_PREFIX, 1) for value in ini.values(text, name)]
        text = ini.assign(text, name, hashes)
    return text


def _administrators_with_new_sha1_prefix(text):
    # type: (str) -> list[tuple[str, str]]
    names = []
    for line in ini.scan(text):
        if line.section == "admins" and line.key and line.value.startswith(NEW_SHA1_PREFIX):
            names.append(ini.name_of(line))
    return names


def _unmarked(text):
    # type: (str) -> str
    """Remove the marked blocks. If one of them had a maintenance flag, also turn off the flags outside them."""
    without_blocks = marked.without_blocks(text)
    flags_outside = len(ini.values(without_blocks, config.IN_MAINTENANCE))
    all_flags = len(ini.values(text, config.IN_MAINTENANCE))
    if flags_outside == all_flags:
        return without_blocks
    # An interrupted run of an earlier release may also have left its flag outside its blocks, through the API.
    return ini.assign(without_blocks, config.IN_MAINTENANCE, ["false"] * flags_outside)


def _settled(text, former):
    # type: (str, t.Optional[dict[str, t.Any]]) -> str
    """Return a file without our flag, given its record, if it has one.

    That is the recorded text. If another line has changed, only the flag is restored, and a section that was added for
    it is removed.
    """
    if not former:
        return _unmarked(text)
    if "content" in former:
        recorded = live_file.decode(base64.b64decode(former["content"]))
        if _lines_apart_from_flag(recorded) == _lines_apart_from_flag(text):
            return recorded
    with_former_flag = ini.assign(_unmarked(text), config.IN_MAINTENANCE, former["values"])
    had_section = former["section"]
    if had_section:
        return with_former_flag
    lines = ini.scan(with_former_flag)
    added_headers = [number for number, line in enumerate(lines) if line.is_header and line.section == "couchdb"]
    return ini.without_headers(lines, added_headers)


def _lines_apart_from_flag(text):
    # type: (str) -> list[tuple[str, str]]
    """Return section and text of each line that setting the flag leaves alone."""
    lines = []
    for line in ini.scan(text):
        # CouchDB's writer changes line endings and empty lines, and may repeat the header.
        content = line.text.rstrip("\r\n")
        if content and content != "[couchdb]" and ini.name_of(line) != config.IN_MAINTENANCE:
            lines.append((line.section, content))
    return lines
