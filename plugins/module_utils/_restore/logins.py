# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the logins of two states of a server, and tests the inventory's credentials.

A login has a name for messages, a secret, and rights. The secret is a digest, or for CouchDB the stored hash; it never
reaches a result. A salted hash shows that a password was set again, but not whether it is another one.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import hashlib
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from .. import _annotations as t  # noqa: F401
from .records import Login, ServerState  # noqa: F401

ADMINISTRATOR = "administrator"

# How a login can differ after a restore.
RETURNING = "returning"  # revoked or dropped since the backup
PROMOTED = "promoted"
CHANGED = "changed"  # with another secret
REHASHED = "rehashed"  # perhaps with another secret
LOST = "lost"  # created since
DEMOTED = "demoted"

OwnLogin = collections.namedtuple("OwnLogin", ["key", "password", "headers"])
"""The inventory's login: its key among those of a state, and the headers of a request. All are empty without one."""

# CouchDB's formats (couch_passwords.erl), and ours for a password that the server has yet to hash.
_PBKDF2 = re.compile(r"-pbkdf2(?::(sha\d*))?-([0-9a-f]+),([^,]+),(\d+)\Z")
_SIMPLE = re.compile(r"-hashed-([0-9a-f]+),(.+)\Z")
_UNHASHED = "-unhashed-"
MAX_ITERATIONS = 10**7


def label(kind, name):
    # type: (str, str) -> str
    return '{0} "{1}"'.format(kind, to_native(name))


def add(logins, name, secret, rights=()):
    # type: (dict[str, Login], str, str, t.Sequence[str]) -> None
    logins[name] = {"name": name, "secret": secret, "rights": list(rights)}


def digest(secret):
    # type: (t.Any) -> str
    return hashlib.sha256(to_bytes(secret)).hexdigest()


def stored_password(value):
    # type: (str) -> str
    """Return the secret for a value in CouchDB's [admins]."""
    if value.startswith(("-pbkdf2", "-hashed-")):
        return value
    return _UNHASHED + digest(value)


def _matches(secret, password):
    # type: (str, str) -> t.Optional[bool]
    """Return whether a secret is that of a password, or None if that cannot be computed, as for InfluxDB's bcrypt."""
    if secret.startswith(_UNHASHED):
        return secret == _UNHASHED + digest(password)
    simple = _SIMPLE.match(secret)
    if simple:
        expected, salt = simple.groups()
        return hashlib.sha1(to_bytes(password) + to_bytes(salt)).hexdigest() == expected
    derived = _PBKDF2.match(secret)
    if not derived or not hasattr(hashlib, "pbkdf2_hmac"):  # before Python 2.7.8
        return None
    function, expected, salt, iterations = derived.groups()
    if not 0 < int(iterations) <= MAX_ITERATIONS:
        return None
    if function in (None, "sha"):
        function = "sha1"
    key = hashlib.pbkdf2_hmac(function, to_bytes(password), to_bytes(salt), int(iterations))
    return bool(to_native(binascii.hexlify(key)) == expected)


def _format(secret):
    # type: (str) -> list[t.Optional[str]]
    """Return how a secret was hashed. CouchDB 3.4 hashes a password again, with a new salt, if that is outdated."""
    derived = _PBKDF2.match(secret)
    if derived:
        return [derived.group(1), derived.group(4)]
    if secret.startswith("-"):
        return [secret.split("-")[1]]
    return []


def will_be_rejected(restored, own):
    # type: (ServerState, OwnLogin) -> bool
    """Return whether the files show that the inventory's login is not an administrator's."""
    if not own.key or not restored["checks_logins"]:
        return False
    login = restored["logins"].get(own.key)
    if not login or ADMINISTRATOR not in login["rights"]:
        return True
    return _matches(login["secret"], own.password) is False


def opens(restored, former):
    # type: (ServerState, t.Optional[ServerState]) -> bool
    """Return whether a restore admits anonymous clients to more. former: the state that it replaces, if there is one."""
    if not former:
        return False
    return former["checks_logins"] > restored["checks_logins"] or former["requires_login"] > restored["requires_login"]


def differences(restored, former, own):
    # type: (ServerState, t.Optional[ServerState], OwnLogin) -> dict[str, list[str]]
    """Name the logins that a restore changes, by kind."""
    if not former or not (former["logins"] or former["policies"]):  # a wiped server
        return {}
    if former["product"] != restored["product"] or not restored["checks_logins"] or not former["checks_logins"]:
        return {}
    names = collections.defaultdict(list)  # type: dict[str, list[str]]
    names[LOST] = sorted(login["name"] for key, login in former["logins"].items() if key not in restored["logins"])
    for key, login in sorted(restored["logins"].items(), key=lambda item: item[1]["name"]):
        replaced = former["logins"].get(key)
        if not replaced:
            names[RETURNING].append(login["name"])
            continue
        password = own.password if key == own.key else None
        change = _change_of_secret(login["secret"], replaced["secret"], password)
        if change:
            names[change].append(login["name"])
        if _exceeds(login["rights"], replaced["rights"]):
            names[PROMOTED].append(login["name"])
        if _exceeds(replaced["rights"], login["rights"]):
            names[DEMOTED].append(login["name"])
    return dict(names)


def _change_of_secret(restored, former, password):
    # type: (str, str, t.Optional[str]) -> str
    """Return CHANGED, REHASHED or "". password: the inventory's, if this is its login."""
    if restored == former:
        return ""
    if password:
        matches = [_matches(restored, password), _matches(former, password)]
        if all(matches):
            return ""
        if any(matches):
            return CHANGED
    return CHANGED if _format(restored) == _format(former) else REHASHED


def _exceeds(rights, others):
    # type: (list[str], list[str]) -> bool
    return ADMINISTRATOR not in others and bool(set(rights) - set(others))
