# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build CAST's input files, dbnode.yaml and lbnode.yaml, from a node's current configuration."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t
from .._errors import FleetError
from .._host import procfs

Settings = t.Dict[t.Tuple[str, str], str]

GENERATED = "open_ssl"
"""Makes CAST generate a value."""

USERS = ("admin", "cloudant")
QUORUM_KEYS = ("q", "r", "w", "n")
HASHED_PASSWORD = re.compile(r"^-(hashed|pbkdf2)-")

HAPROXY_SECTIONS = ("global", "defaults", "listen", "frontend", "backend", "userlist", "peers")
DATABASE_SECTION = "dbfarm"
"""The listen section in which IBM's haproxy.cfg has the database nodes."""
WORD_OR_COMMENT = re.compile(r"(?:\\.|[^\s\\#])+|#.*")
"""In a word of haproxy.cfg, a blank, a number sign or a backslash has a backslash before it."""
ESCAPED_CHARACTER = re.compile(r"\\(.)")

Login = collections.namedtuple("Login", ["user", "password"])


def database_node(settings, cookie):
    # type: (Settings, str) -> dict[str, t.Any]
    """Return dbnode.yaml with the node's current identity. Fail if CAST 1.1.0 would reject it."""
    passwords = {user: settings.get(("admins", user), "") for user in USERS}
    without_hash = [user for user in USERS if not HASHED_PASSWORD.match(passwords[user])]
    if without_hash:
        raise FleetError(
            "The section [admins] has no hashed password for {0}".format(" and ".join(without_hash)),
            "a value that begins with -hashed- or -pbkdf2- for admin and for cloudant: CAST refuses plain text",
            "set the passwords as administrator; the running server hashes them",
            reason="credentials",
        )
    return {
        "dbnode": {
            "users": passwords,
            "cookie": cookie,
            "uuid": settings.get(("couchdb", "uuid")) or GENERATED,
            "quorum": _quorum(settings),
            "httpd_auth": settings.get(("couch_httpd_auth", "secret")) or GENERATED,
            "monitor_role": GENERATED,
        }
    }


def _quorum(settings):
    # type: (Settings) -> dict[str, int]
    """Return those of q, r, w and n that are set. Fail if one is not a number."""
    quorum = {}
    invalid = []
    for key in QUORUM_KEYS:
        value = settings.get(("cluster", key))
        if not value:
            continue
        if value.isdigit():
            quorum[key] = value
        else:
            invalid.append("{0} = {1}".format(key, value))
    if invalid:
        raise FleetError(
            "The section [cluster] has {0}".format(", ".join(invalid)), "numbers", "correct local.ini", reason="config"
        )
    return {key: int(value) for key, value in quorum.items()}


def balancer_node(text):
    # type: (str) -> dict[str, t.Any]
    """Return lbnode.yaml from haproxy.cfg. Fail if that lacks what CAST requires."""
    login = _statistics_login(text)
    if login is None:
        raise _incomplete_haproxy_cfg("'stats auth'")
    nodes = servers(text)
    if not nodes:
        raise _incomplete_haproxy_cfg("server")
    return {"lbnode": {"users": {login.user: login.password}, "nodes": nodes}}


def _incomplete_haproxy_cfg(missing):
    # type: (str) -> FleetError
    return FleetError(
        "haproxy.cfg has no {0}".format(missing),
        "user and password of the statistics page, and the database nodes: CAST requires both",
        "complete haproxy.cfg",
        reason="config",
    )


def _statistics_login(text):
    # type: (str) -> t.Optional[Login]
    """Return the login of the first "stats auth USER:PASSWORD", or None."""
    for words in _directives(text):
        if len(words) != 3 or words[:2] != ["stats", "auth"]:
            continue
        user, colon, password = words[2].partition(":")
        if colon:
            return Login(user, password)
    return None


def servers(text):
    # type: (str) -> list[dict[str, str]]
    """Return name and address of the servers in the section dbfarm, or in all sections if that has none."""
    section = ""
    servers_by_section = collections.OrderedDict()  # type: dict[str, list[dict[str, str]]]
    for words in _directives(text):
        keyword = words[0]
        arguments = words[1:]
        if keyword in HAPROXY_SECTIONS:
            section = arguments[0] if arguments else ""
        elif keyword == "server" and len(arguments) >= 2:
            name, address = arguments[:2]
            servers_by_section.setdefault(section, []).append({"hostname": name, "ipaddress": _host(address)})
    if DATABASE_SECTION in servers_by_section:
        return servers_by_section[DATABASE_SECTION]
    all_servers = []  # type: list[dict[str, str]]
    for of_section in servers_by_section.values():
        all_servers += of_section
    return all_servers


def _directives(text):
    # type: (str) -> list[list[str]]
    """Return the words of each line of haproxy.cfg that has any, without comments, escapes and quotes."""
    directives = []
    for line in text.split("\n"):
        words = [_unquoted(word) for word in WORD_OR_COMMENT.findall(line) if not word.startswith("#")]
        if words:
            directives.append(words)
    return directives


def _unquoted(word):
    # type: (str) -> str
    return ESCAPED_CHARACTER.sub(r"\1", word).strip("\"'")


def _host(address):
    # type: (str) -> str
    """Return an address without its port and its brackets."""
    host, colon, port = address.rpartition(":")
    if colon and port.isdigit():
        return host.strip("[]")
    return address.strip("[]")


def secrets(cast_input):
    # type: (dict[str, t.Any]) -> list[str]
    """List the secrets in dbnode.yaml or lbnode.yaml, the longest first, because one may contain another."""
    [node] = cast_input.values()
    candidates = list(node["users"].values()) + [node.get("cookie"), node.get("httpd_auth")]
    real = [text for text in candidates if text and text != GENERATED]
    return sorted(real, key=len, reverse=True)


def masked(text, hidden):
    # type: (str, list[str]) -> str
    """Return a text with a mask in place of each secret."""
    for secret in hidden:
        text = text.replace(secret, procfs.MASK)
    return text
