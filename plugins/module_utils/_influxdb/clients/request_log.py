# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the request log of InfluxDB 0.10 to 1.x. A request is, without the quotation marks before 1.0:

    HOSTS - USER [TIME] "METHOD URI PROTOCOL FORM" STATUS SIZE "REFERRER" "AGENT" ID DURATION

Nothing is escaped, so a posted query can spread it over several lines.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import collections
import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._stdlib import unquote_plus

Request = collections.namedtuple("Request", ["time", "hosts", "user", "method", "uri", "form", "status", "agent"])
"""The time must stay the first field: log_uses.py compares the others as a slice."""
Start = collections.namedtuple("Start", ["requires_login"])
"""The line with which a server starts its HTTP service."""

MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
START = re.compile(
    r"(?:\[httpd?\] (?:\d{4}/\S+ \S+ )?)?(?P<hosts>[^\s=]*(?:(?<=,) [^\s=]+){0,20}) - (?P<user>.{1,256}?) "
    r"\[(?P<time>\d\d/(?:" + "|".join(MONTHS) + r")/2\d{3}:\d\d:\d\d:\d\d [+-]\d{4})\] "
    r'(?P<quote>"?)(?P<method>[A-Z]+) (?P<uri>/\S*) HTTP/[\d.]+'
)
"""The beginning of a request, up to the protocol."""
END = re.compile(r'(.*)" (\d{3}) \d+ "[^"]*" "([^"]*)" \S* \S+$', re.DOTALL)
UNQUOTED_END = re.compile(r"() (\d{3}) \d+ \S+ (.*) \S+ \S+$")
"""The groups of both are the last line of the form, the status and the agent."""
SERVICE_START = re.compile(r'(?:Starting HTTP service.*authentication"?[=:]|Authentication enabled:) ?(true|false)')
"""In logfmt, JSON or the console format; before 1.5, in a line of its own."""
ADDRESS = re.compile(r"(\d{1,3}(?:\.\d{1,3}){3})(?::\d+)?$|([0-9a-fA-F]{0,4}:[0-9a-fA-F:.]{2,40})(?:%\w+)?$")
"""The first group is an IPv4 address without its port, the second an IPv6 address without its zone."""
MAX_LINES = 200
"""Of one request."""


def entries(lines):
    # type: (t.Iterable[str]) -> t.Iterator[t.Union[Request, Start]]
    """Yield the requests and the server's starts among lines. Both are newest first."""
    # The lines after the current one, up to the next request. They may hold the rest of a request.
    following = collections.deque(maxlen=MAX_LINES)  # type: t.Any
    for line in lines:
        start = START.match(line)
        if not start:
            announcement = SERVICE_START.search(line)
            if announcement:
                yield Start(announcement.group(1) == "true")
            following.appendleft(line)
            continue
        request = _request(start, [line[start.end() :]] + list(following))
        if request:
            yield request
        following.clear()


def _request(start, parts):
    # type: (t.Any, list[str]) -> t.Optional[Request]
    """Return the request that begins with a match of START, or None if its end is not among the following parts."""
    ending = END if start.group("quote") else UNQUOTED_END
    for index, part in enumerate(parts):
        end = ending.match(part)
        if end:
            last_part, status, agent = end.groups()
            hosts, user, method, uri = start.group("hosts", "user", "method", "uri")
            form = "\n".join(parts[:index] + [last_part])
            began = _seconds(start.group("time"))
            return Request(began, hosts, _unless_dash(user), method, uri, form, int(status), _unless_dash(agent))
    return None


def _seconds(text):
    # type: (str) -> int
    """Return the Unix time of a text such as 01/Jan/2026:05:30:00 +0530."""
    date, hour, minute, rest = text.split(":")
    second, zone = rest.split()
    day, month, year = date.split("/")
    local = calendar.timegm((int(year), MONTHS.index(month) + 1, int(day), int(hour), int(minute), int(second)))
    offset = 3600 * int(zone[1:3]) + 60 * int(zone[3:])
    return local + offset if zone.startswith("-") else local - offset


def _unless_dash(field):
    # type: (str) -> str
    """Return a field of the log, in which a dash stands for nothing."""
    return "" if field == "-" else str(to_native(field))


def parameter(request, name):
    # type: (Request, str) -> str
    """Return a value from the URL or the form, or ""."""
    in_url = re.search("[?&]" + name + "=([^&]*)", request.uri)
    if in_url:
        return str(unquote_plus(to_native(in_url.group(1))))
    # The form has each as {'NAME': 'VALUE'}.
    after_name = request.form.partition("{'" + name + "': '")[2]
    value = after_name.partition("'}")[0]
    return str(to_native(value))


def address(request):
    # type: (Request) -> str
    """Return the address of the client, followed by " via " and that of the last proxy if there is one."""
    hosts = request.hosts.split(",")
    if len(hosts) > 2:
        hosts = [hosts[0], hosts[-1]]
    addresses = []
    for host in hosts:
        match = ADDRESS.match(host.strip())
        if match:  # X-Forwarded-For can hold any text
            addresses.append(str(match.group(1) or match.group(2)))
    return " via ".join(addresses)
