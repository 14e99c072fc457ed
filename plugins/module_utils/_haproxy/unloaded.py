# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the edits of ports and servers that a running HAProxy has not loaded.

Any restart applies them, so both an upgrade and its rollback would fail their verification. HAProxy does not show the
configuration that it runs. So files that are newer than its process are compared with its sockets and its statistics.

Only what the text settles is reported. Addresses and TLS are not compared, and nothing is if the files have conditions.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import re

from .. import _annotations as t  # noqa: F401

PROXIES = ("frontend", "backend", "listen")
SECTIONS = PROXIES + ("global", "defaults", "peers", "resolvers", "ring", "log-forward", "userlist", "mailers")
TCP_ADDRESS = re.compile(r"(?:(?:ipv|tcp)[46]?@)?[\w.:*\[\]-]*:(\d+)$")
NOT_LITERAL = re.compile(r"\$|fd@|:\d+-\d+")
"""Matches a variable, an inherited socket or a range of ports."""

Section = collections.namedtuple("Section", ["kind", "name", "lines"])
"""lines: the words of each line, with that of the header."""


def sections_of(text):
    # type: (str) -> list[Section]
    """Return the sections of a configuration, or none if it has conditions."""
    sections = []  # type: list[Section]
    for line in text.splitlines():
        words = [word.strip("\"'") for word in line.partition("#")[0].split()]
        if not words:
            continue
        if words[0] == ".if":
            return []
        if words[0] in SECTIONS:
            sections.append(Section(words[0], "".join(words[1:2]), []))
        if sections:
            sections[-1].lines.append(words)
    return sections


def port_differences(sections, listening):
    # type: (list[Section], set[int]) -> list[str]
    """Describe the TCP ports that a restart would open or close."""
    if not sections:
        return []
    configured = set()
    for _proxy, addresses in _arguments(sections, "bind"):
        for match in filter(None, map(TCP_ADDRESS.match, addresses.split(","))):
            configured.add(int(match.group(1)))
    differences = ["port {0} would open".format(port) for port in sorted(configured - listening)]

    return differences + ["port {0} would close".format(port) for port in closing_ports(sections, listening)]


def closing_ports(sections, listening):
    # type: (list[Section], set[int]) -> list[int]
    """Return those of the open TCP ports that the configuration cannot mean."""
    # Other lines open ports too, such as those of peers and of the runtime API.
    mentions = []
    for section in sections:
        for words in section.lines:
            if words[0] in ("bind", "listen", "peer", "stats") or section.kind == "peers":
                mentions += words
    if not sections or any(NOT_LITERAL.search(word) for word in mentions):
        return []
    mentioned = {int(port) for port in re.findall(r":(\d+)", " ".join(mentions))}
    return sorted(listening - mentioned)


def bound_addresses(sections):
    # type: (list[Section]) -> dict[int, list[str]]
    """Return the IP addresses of each TCP port. A host name is not resolved, so its port is left out."""
    by_port = {}  # type: dict[int, list[str]]
    with_names = set()
    for _proxy, addresses in _arguments(sections, "bind"):
        for match in filter(None, map(TCP_ADDRESS.match, addresses.split(","))):
            port = int(match.group(1))
            family, _at, host = match.group().rpartition(":")[0].rpartition("@")
            host = host.strip("[]")
            if host in ("", "*"):
                host = "::" if family.endswith("6") else "0.0.0.0"
            if not re.match(r"[\d.]+$|.*:", host):
                with_names.add(port)
            by_port.setdefault(port, []).append(host)
    return {port: sorted(set(hosts)) for port, hosts in by_port.items() if port not in with_names}


def tls_files(sections):
    # type: (list[Section]) -> list[str]
    """Return the certificates and keys that the configuration names by an absolute path."""
    paths = []
    for section in sections:
        for words in section.lines:
            for keyword, path in zip(words, words[1:]):
                if keyword in ("crt", "crt-list", "ca-file", "crl-file") and path.startswith("/"):
                    paths += [path] + glob.glob(path + "/*")
    return paths


def servers_of(sections):
    # type: (list[Section]) -> list[str]
    """Return BACKEND/SERVER of each server, or none unless the text names them all."""
    servers = ["{0}/{1}".format(proxy, name) for proxy, name in _arguments(sections, "server")]
    if any(_arguments(sections, "server-template")) or any("$" in server for server in servers):
        return []
    return servers


def _arguments(sections, keyword):
    # type: (t.Iterable[Section], str) -> t.Iterator[tuple[str, str]]
    """Yield the proxy and the first argument of each line with a keyword, except in disabled proxies."""
    for proxy, _defaults in proxies(sections):
        for words in proxy.lines:
            if words[0] == keyword and len(words) > 1:
                yield proxy.name, words[1]


def proxies(sections):
    # type: (t.Iterable[Section]) -> t.Iterator[tuple[Section, list[list[str]]]]
    """Yield each proxy that is not disabled, with the lines of its defaults."""
    latest = []  # type: list[list[str]]
    named = {}  # type: dict[str, list[list[str]]]
    for section in sections:
        header = section.lines[0]
        parent = named.get(header[-1]) if header[-2:-1] == ["from"] else None
        if section.kind == "defaults":
            latest = named[section.name] = (parent or []) + section.lines
        if section.kind not in PROXIES:
            continue
        defaults = latest if parent is None else parent
        is_disabled_by_default = ["disabled"] in defaults and ["enabled"] not in section.lines
        if ["disabled"] not in section.lines and not is_disabled_by_default:
            yield section, defaults
