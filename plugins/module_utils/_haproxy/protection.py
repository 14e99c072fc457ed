# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from HAProxy's configuration which ports will use TLS, and who may read the statistics page.

Only what the text settles is reported. A port in TCP mode without ssl may pass TLS through to its servers, and the
conditions of access rules are not evaluated. The comparison after the restart covers both.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t  # noqa: F401
from .unloaded import TCP_ADDRESS, Section, proxies  # noqa: F401

DEFAULT_URI = "/haproxy?stats"
NOT_LITERAL = re.compile(r"""[$\\#"'\s]""")
"""Matches what the parser of the configuration would change in a login."""

StatisticsPage = collections.namedtuple("StatisticsPage", ["logins", "has_rules"])
"""logins: each USER:PASSWORD of stats auth. has_rules: an access rule may refuse a request, or admit other users."""


def uses_tls(sections):
    # type: (list[Section]) -> dict[int, bool]
    """Return by TCP port whether all of its addresses use TLS."""
    by_port = {}  # type: dict[int, bool]
    for proxy, defaults in proxies(sections):
        modes = [words[1:] for words in defaults + proxy.lines if words[0] == "mode"]
        is_http = modes[-1:] == [["http"]]
        for port, options in _binds(proxy):
            if is_http or "ssl" in options:
                by_port[port] = by_port.get(port, True) and "ssl" in options
    return by_port


def _binds(proxy):
    # type: (Section) -> t.Iterator[tuple[int, list[str]]]
    """Yield the port and the options of each TCP address of a proxy."""
    for words in proxy.lines:
        if words[0] == "bind" and len(words) > 1:
            for match in filter(None, map(TCP_ADDRESS.match, words[1].split(","))):
                yield int(match.group(1)), words[2:]


def statistics_page(sections, port, path):
    # type: (list[Section], int, str) -> t.Optional[StatisticsPage]
    """Return the protection of the statistics page at a port and a path, or None if no proxy shows one there."""
    route = _route(sections, port)
    has_rules = False
    for proxy, defaults in route:
        has_rules = has_rules or any(_is_access_rule(words) for words in defaults + proxy.lines)
        # Any stats line of a proxy discards all those of its defaults.
        lines = _stats_lines(proxy.lines) or _stats_lines(defaults)
        uris = [words[1] for words in lines if words[0] == "uri"] or [DEFAULT_URI]
        if lines and path.startswith(uris[-1]):
            return StatisticsPage([words[1] for words in lines if words[0] == "auth"], has_rules)
    return None


def _route(sections, port):
    # type: (list[Section], int) -> list[tuple[Section, list[list[str]]]]
    """Return the proxies that listen on a port, and then their backends."""
    enabled = list(proxies(sections))
    frontends = [(proxy, defaults) for proxy, defaults in enabled if port in dict(_binds(proxy))]
    names = set()
    for proxy, defaults in frontends:
        for words in defaults + proxy.lines:
            if words[0] in ("default_backend", "use_backend"):
                names.update(words[1:2])
    return frontends + [(proxy, defaults) for proxy, defaults in enabled if proxy.name in names]


def _stats_lines(lines):
    # type: (list[list[str]]) -> list[list[str]]
    """Return the words after stats, with at least one argument."""
    return [words[1:] + [""] for words in lines if words[0] == "stats" and len(words) > 1]


def _is_access_rule(words):
    # type: (list[str]) -> bool
    rule = words[1:] if words[0] == "stats" else words
    return rule[:2] in (["http-request", "auth"], ["http-request", "deny"])


def refuses(page, username, password):
    # type: (StatisticsPage, str, str) -> bool
    """Return whether the text shows that the page refuses a login, or a request without one."""
    login = "{0}:{1}".format(username, password)
    if not page.logins or page.has_rules or any(NOT_LITERAL.search(text) for text in page.logins + [login]):
        return False
    return login not in page.logins
