# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the logins of two states of a server, and tests the inventory's credentials.

A login has a name for messages, a secret, and rights. The secret is a digest, or for CouchDB the stored hash; it never
reaches a result. A salted hash shows that a password was set again, but not whether it is another one.

credentials: the username, password and token of the inventory.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import hashlib
import json
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError
from ..._http.client import basic_auth
from ..._influxdb.v2 import store

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ADMINISTRATOR = "administrator"
ACCEPTED = "accepted"
REJECTED = "rejected"
LOCKED = "locked"

# CouchDB's formats (couch_passwords.erl), and ours for a password that the server has yet to hash.
_PBKDF2 = re.compile(r"-pbkdf2(?::(sha\d*))?-([0-9a-f]+),([^,]+),(\d+)\Z")
_SIMPLE = re.compile(r"-hashed-([0-9a-f]+),(.+)\Z")
_UNHASHED = "-unhashed-"
MAX_ITERATIONS = 10**7


def digest(secret):
    # type: (Any) -> str
    return hashlib.sha256(to_bytes(secret)).hexdigest()


def stored_password(value):
    # type: (str) -> str
    """Return the secret for a value in CouchDB's [admins]."""
    if value.startswith(("-pbkdf2", "-hashed-")):
        return value
    return _UNHASHED + digest(value)


def _matches(secret, password):
    # type: (str, str) -> Optional[bool]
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
    # type: (str) -> List[Optional[str]]
    """Return how a secret was hashed. CouchDB 3.4 hashes a password again, with a new salt, if that is outdated."""
    derived = _PBKDF2.match(secret)
    if derived:
        return [derived.group(1), derived.group(4)]
    if secret.startswith("-"):
        return [secret.split("-")[1]]
    return []


def _own_key(state, credentials):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    """Return the key of the inventory's login in a state, or "" if the inventory has none for that product."""
    if state["product"] == "influxdb2":
        token = credentials.get("token")
        return digest(store.hashed(token)) if token else ""
    if not credentials.get("username"):
        return ""
    kind = "admin" if state["product"] == "couchdb" else "user"
    return '{0} "{1}"'.format(kind, to_native(credentials["username"]))


def will_be_rejected(restored, credentials):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Return whether the files show that the inventory's credentials are not an administrator's."""
    key = _own_key(restored, credentials)
    if not key or not restored["checks_logins"]:
        return False
    login = restored["logins"].get(key)
    if not login or ADMINISTRATOR not in login["rights"]:
        return True
    return _matches(login["secret"], credentials.get("password") or "") is False


def differences(restored, former, credentials):
    # type: (Dict[str, Any], Optional[Dict[str, Any]], Dict[str, Any]) -> Dict[str, Any]
    """Name the logins that a restore changes. former: the state that it replaces, or None if there is none."""
    found = {
        "returning": [],  # revoked or dropped since the backup
        "lost": [],  # created since
        "changed": [],  # with another secret
        "rehashed": [],  # perhaps with another secret
        "promoted": [],
        "demoted": [],
        "has_own_changed": False,
        "opens": False,
        "closes": False,
        "is_other_product": False,
    }  # type: Dict[str, Any]
    if not former:
        return found
    flags = ("checks_logins", "requires_login")
    found["opens"] = any(former[flag] and not restored[flag] for flag in flags)
    if not former["logins"] and not former["policies"]:  # a wiped server
        return found
    found["closes"] = any(restored[flag] and not former[flag] for flag in flags)
    found["is_other_product"] = former["product"] != restored["product"]
    if found["is_other_product"] or not restored["checks_logins"] or not former["checks_logins"]:
        return found

    found["lost"] = sorted(login["name"] for key, login in former["logins"].items() if key not in restored["logins"])
    own_key = _own_key(restored, credentials)
    for key, login in sorted(restored["logins"].items(), key=lambda item: item[1]["name"]):
        replaced = former["logins"].get(key)
        if not replaced:
            found["returning"].append(login["name"])
            continue
        password = credentials.get("password") if key == own_key else None
        change = _change_of_secret(login["secret"], replaced["secret"], password)
        if change:
            found[change].append(login["name"])
        if change == "changed" and key == own_key:
            found["has_own_changed"] = True
        if _exceeds(login["rights"], replaced["rights"]):
            found["promoted"].append(login["name"])
        if _exceeds(replaced["rights"], login["rights"]):
            found["demoted"].append(login["name"])
    return found


def open_differences(restored, former, current, credentials):
    # type: (Dict[str, Any], Optional[Dict[str, Any]], Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """Like differences(), without those that the operator has dealt with since the restore."""
    found = differences(dict(current, logins=restored["logins"]), former, credentials)
    untouched = [login["name"] for key, login in restored["logins"].items() if current["logins"].get(key) == login]
    for kind in ("returning", "changed", "rehashed", "promoted", "demoted"):
        found[kind] = [name for name in found[kind] if name in untouched]
    present = [login["name"] for login in current["logins"].values()]
    found["lost"] = [name for name in found["lost"] if name not in present]
    return found


def _change_of_secret(restored, former, password):
    # type: (str, str, Optional[str]) -> str
    """Return "changed", "rehashed" or "". password: the inventory's, if this is its login."""
    if restored == former:
        return ""
    if password:
        matches = [_matches(restored, password), _matches(former, password)]
        if all(matches):
            return ""
        if any(matches):
            return "changed"
    return "changed" if _format(restored) == _format(former) else "rehashed"


def _exceeds(rights, others):
    # type: (List[str], List[str]) -> bool
    return ADMINISTRATOR not in others and bool(set(rights) - set(others))


def authorization(product, credentials):
    # type: (str, Dict[str, Any]) -> Dict[str, str]
    """Return the header with the credentials for a product, or {} if there are none."""
    if product != "influxdb2":
        return basic_auth(credentials.get("username"), credentials.get("password"))
    if not credentials.get("token"):
        return {}
    return {"Authorization": "Token " + to_native(credentials["token"])}


def attempt(restored, credentials, send):
    # type: (Dict[str, Any], Dict[str, Any], Callable[..., Any]) -> str
    """Log in once, and return ACCEPTED, REJECTED or LOCKED; or "" if no login is needed or known.

    send(method, path, headers=...) reaches the server from its own node. CouchDB counts failures by address, so this one
    does not bring the controller closer to a lockout. Raises FleetError if the response shows neither.
    """
    product = restored["product"]
    headers = authorization(product, credentials)
    if not headers or not restored["checks_logins"]:
        return ""
    path = {"influxdb": "/query?q=SHOW+USERS", "influxdb2": "/api/v2/orgs?limit=1", "couchdb": "/_session"}[product]
    response = send("GET", path, headers=headers)
    if response.status == 403 and product == "couchdb":
        return LOCKED
    if response.status == 401 and product == "influxdb2":
        _require_set_up(send)
    if response.status in (401, 403):
        return REJECTED
    if response.status != 200:
        raise FleetError("The server responds with status {0}".format(response.status))
    if product == "couchdb" and "_admin" not in json.loads(response.text)["userCtx"]["roles"]:
        return REJECTED
    login = restored["logins"].get(_own_key(restored, credentials))
    if product == "influxdb2" and login and ADMINISTRATOR not in login["rights"]:  # any token may list organizations
        return REJECTED
    return ACCEPTED


def _require_set_up(send):
    # type: (Callable[..., Any]) -> None
    """Raise FleetError if 2.x runs on other files than the restored ones. No token would help then."""
    response = send("GET", "/api/v2/setup")
    if response.status == 200 and json.loads(response.text).get("allowed"):
        raise FleetError("The server is empty, and lets anyone set it up. Check its bolt-path and engine-path")
