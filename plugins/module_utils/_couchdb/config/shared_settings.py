# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings with which a rebuilt member starts, and those that it takes from its peers.

CouchDB replicates no configuration, so a backup may have passwords and keys that were revoked since. Even in maintenance
mode, a member would admit their holders to the whole cluster. It therefore starts closed: it admits only the run's
administrator, until it has its peers' values. Each of those is the value of at least one peer.

A value is edited where it stands, so the files end as they were if nothing has changed since the backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import functools
import hashlib
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t
from ..._version_rules.couchdb import READS_BOTH
from . import config, ini, live_file
from .own_settings import NEW_SHA1_PREFIX, OLD_SHA1_PREFIX

Name = t.Tuple[str, str]
Settings = t.Dict[Name, str]
Changes = t.Dict[Name, t.Optional[str]]

ADMINS = "admins"
LOGIN_REQUIRED = ("chttpd", "require_valid_user_except_for_up")
SHARED_SECTIONS = (ADMINS, "chttpd_auth", "couch_httpd_auth", "jwt_auth", "jwt_keys")
SHARED_KEYS = (
    LOGIN_REQUIRED,
    ("chttpd", "admin_only_all_dbs"),
    ("chttpd", "authentication_handlers"),
    ("chttpd", "require_valid_user"),
    ("couchdb", "default_security"),
    ("couchdb", "users_db_security_editable"),
    ("couchdb", "uuid"),
)
HASH_FORMAT = ("iterations", "pbkdf2_prf", "upgrade_hash_on_auth")
"""These keys of the shared sections go with the version, and admit nobody."""
READ_AT_START = (("chttpd", "authentication_handlers"), ("chttpd_auth", "authentication_db"))

REBUILDING = ("cloudant", config.FLAG)
"""CouchDB ignores this one. node/node.py reads it."""
FLAGS = {config.IN_MAINTENANCE: "true", REBUILDING: "rebuild"}

ITERATIONS = 10000
"""CouchDB before 3.4 computes them for each request."""
EMPTY_SECTION = re.compile(r"^\[(couchdb|cloudant|chttpd)\]\s*\n(?=\[|\Z)", re.MULTILINE)
"""Of a header that was added for a flag."""


def flattened(sections):
    # type: (dict[str, dict[str, t.Any]]) -> Settings
    """Return the settings in a response of /_config."""
    settings = {}
    for section, values in sections.items():
        for key, value in values.items():
            settings[to_native(section), to_native(key)] = to_native(value)
    return settings


def is_shared(name):
    # type: (Name) -> bool
    section, key = name
    if key in HASH_FORMAT and section != ADMINS:
        return False
    return section in SHARED_SECTIONS or name in SHARED_KEYS


def closing(settings, username, password):
    # type: (Settings, str, str) -> Changes
    """Return the changes after which a member admits only one administrator."""
    changes = {LOGIN_REQUIRED: "true"}  # type: Changes
    for section, key in filter(is_shared, settings):
        if section == ADMINS:
            changes[section, key] = _hashed(_random())
        elif section == "jwt_keys" or key == "secret":
            changes[section, key] = _random()
    changes[ADMINS, to_native(username)] = _hashed(password)
    return changes


def _random():
    # type: () -> str
    return to_native(binascii.hexlify(os.urandom(16)))


def _hashed(password):
    # type: (str) -> str
    """Return an administrator's password in the format that every version reads."""
    salt = _random()
    key = hashlib.pbkdf2_hmac("sha1", to_bytes(password), to_bytes(salt), ITERATIONS)
    return "{0}{1},{2},{3}".format(OLD_SHA1_PREFIX, to_native(binascii.hexlify(key)), salt, ITERATIONS)


def of_peers(peers, version):
    # type: (list[Settings], tuple[int, ...]) -> Settings
    """Return the shared settings for a member: what most peers have, or else the first."""
    names = {name for settings in peers for name in settings}
    chosen = {}
    for name in filter(is_shared, names):
        values = [settings.get(name) for settings in peers]
        value = max(values, key=values.count)
        if value and name[0] == ADMINS and not READS_BOTH.applies_to(version):
            value = value.replace(NEW_SHA1_PREFIX, OLD_SHA1_PREFIX, 1)
        if value:
            chosen[name] = value
    return chosen


def admins_with_new_hash(settings):
    # type: (Settings) -> list[str]
    """Return the administrators whose hash a version before 3.4 would take for their password."""
    hashes = {key: value for (section, key), value in settings.items() if section == ADMINS}
    tagged = [admin for admin, value in hashes.items() if value.startswith(("-pbkdf2:", "-simple+pbkdf2"))]
    return sorted(admin for admin in tagged if not hashes[admin].startswith(NEW_SHA1_PREFIX))


def changes_to(wanted, settings):
    # type: (Settings, Settings) -> Changes
    """Return the changes that give some settings the wanted shared ones."""
    names = filter(is_shared, set(wanted) | set(settings))
    return {name: wanted.get(name) for name in names if wanted.get(name) != settings.get(name)}


def other_differences(peers, own):
    # type: (list[Settings], Settings) -> list[Name]
    """Return the further settings in which the peers agree, and a member differs."""
    differing = []
    for name in sorted(set(own) | set(peers[0])):
        values = {settings.get(name) for settings in peers}
        if len(values) == 1 and own.get(name) not in values and not is_shared(name) and name not in FLAGS:
            differing.append(name)
    return differing


def write(paths, changes):
    # type: (list[str], Changes) -> None
    """Apply changes to ini files, given in the order of their precedence. None removes a setting."""
    texts = {path: live_file.read(path) for path in paths}
    by_file = {path: {} for path in paths}  # type: dict[str, Changes]
    for name, value in changes.items():
        holders = [path for path in paths if ini.values(texts[path], name)]
        if value is not None and not holders:
            holders = [_file_for(name, paths, texts)]
        for path in holders:
            by_file[path][name] = value
    for path in paths:
        if by_file[path]:
            live_file.edit(path, functools.partial(_edited, changes=by_file[path]), by_file[path])


def _file_for(name, paths, texts):
    # type: (Name, list[str], dict[str, str]) -> str
    """Return the file for a new setting. The one with the administrators is fit for secrets."""
    if name in FLAGS:
        return paths[-1]  # where CouchDB itself writes the flag
    for section in (name[0], ADMINS):
        with_section = [path for path in paths if ini.has_section(texts[path], section)]
        if with_section:
            return with_section[-1]
    return paths[-1]


def _edited(text, changes):
    # type: (str, Changes) -> str
    for name, value in sorted(changes.items()):
        text = ini.put(text, name, value)
    if None in changes.values():
        return EMPTY_SECTION.sub("", text)
    return text
