# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends points through a subscription of each kind that the live server has, to sinks on loopback.

The test server has the service's configuration, but empty directories. It never learns a real destination, so nothing
can reach one. If the points do not arrive intact, the running version gets the same test. It is a finding only if that
version delivers them; otherwise the subscriptions are reported as not checked.

The network path to the real destinations, and their certificates and passwords, are not tested.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._host.descriptors import readable
from ..._host.job import monotonic
from ..._host.procfs import read_text
from ..._http.client import basic_auth
from ..._stdlib import parse_qs, urlsplit
from ..api.node_client import Api
from ..api.query import QueryFailed, literal
from ..api.timestamps import BILLION
from .raw_request import send
from .server import Server
from .sinks import Sink, make_key_pair

ID = "trial-subscriptions"
NAME = "dbfleet_trial"
"""The name of the test database and its policy. A test destination also uses it as its login, password and path."""
DESTINATION = re.compile(r"(udp|https?)://([^/]*@)?[^/]*/?(.?)", re.IGNORECASE)
"""Captures the scheme, the login, and the first character of the path, which shows whether there is one."""
SKIPS_VERIFICATION = re.compile(r"(?m)^\s*insecure-skip-verify\s*=\s*true")
WAIT_SECONDS = 10
"""How long the first point may take."""
SETTLE_SECONDS = 1
"""How long the other points may take after the first."""
RESEND_SECONDS = 0.1
"""A new subscription starts with a delay, so the points are sent again and again."""
SHOWN_BYTES = 60
"""So much of a damaged point appears in a message."""

Kind = collections.namedtuple("Kind", ["scheme", "has_login", "has_path"])
"""The form of a destination."""


def kinds_in_use(rows):
    # type: (list[dict[str, t.Any]]) -> dict[t.Optional[Kind], list[str]]
    """Return the names of the subscriptions in SHOW SUBSCRIPTIONS by the kinds of their destinations.

    The key None has those with a destination of an unknown form, or without any.
    """
    kinds = collections.defaultdict(list)  # type: dict[t.Optional[Kind], list[str]]
    for row in rows:
        name = to_native(u'"{0}" on "{1}"."{2}"'.format(row["name"], row["_name"], row["retention_policy"]))
        destinations = row["destinations"] or [u""]
        for kind in {_kind_of(destination) for destination in destinations}:
            kinds[kind].append(name)
    return dict(kinds)


def _kind_of(destination):
    # type: (str) -> t.Optional[Kind]
    match = DESTINATION.match(destination)
    if not match:
        return None
    scheme, login, path_start = match.groups()
    scheme = to_native(scheme.lower())
    if scheme == "udp":
        return Kind(scheme, has_login=False, has_path=False)
    return Kind(scheme, has_login=bool(login), has_path=bool(path_start))


def _is_disabled(live):
    # type: (t.Any) -> bool
    """Return whether the live server says that it sends nothing. Before 1.3, it does not report its settings."""
    try:
        rows = live.query(u"SHOW DIAGNOSTICS FOR 'config-subscriber'")
    except QueryFailed:
        return False
    return any(row["_name"] == "config-subscriber" and row.get("enabled") is False for row in rows)


class EmptyServer(Server):
    """A server without data, whose subscriber works as configured. key_pair: that of the sinks, or None."""

    key_pair = None  # type: t.Any

    def _invocation(self, home):
        # type: (str) -> tuple[list[str], dict[str, str]]
        arguments, environ = super(EmptyServer, self)._invocation(home)
        # A trial server has its subscriber turned off. Here the service's own variable or configuration decides.
        service_variables = self._service_variables()
        del environ["INFLUXDB_SUBSCRIBER_ENABLED"]
        if "INFLUXDB_SUBSCRIBER_ENABLED" in service_variables:
            environ["INFLUXDB_SUBSCRIBER_ENABLED"] = service_variables["INFLUXDB_SUBSCRIBER_ENABLED"]
        environ["INFLUXDB_HTTP_AUTH_ENABLED"] = "false"  # an empty server has no users
        if self.key_pair and not self._skips_verification(service_variables):
            certificate = self.copy(self.key_pair.certificate, "sink.crt")
            environ["INFLUXDB_SUBSCRIBER_CA_CERTS"] = self._as_reached(certificate, home)
        return arguments, environ

    def _skips_verification(self, variables):
        # type: (dict[str, str]) -> bool
        """Return whether the service's subscriber accepts any certificate."""
        override = variables.get("INFLUXDB_SUBSCRIBER_INSECURE_SKIP_VERIFY")
        if override:
            return override.lower() in ("true", "t", "1")
        return bool(SKIPS_VERIFICATION.search(read_text(self._params["config"])))


class Subscriptions(object):
    """The check of the subscriptions.

    directory: for the test servers. memory: their limit in bytes. on_start: receives the process ID of each.
    """

    def __init__(self, params, directory, memory, on_start):
        # type: (dict[str, t.Any], str, int, t.Callable[[int], None]) -> None
        self._params = params
        self._directory = directory
        self._memory = memory
        self._on_start = on_start
        self._key_pair = None  # type: t.Any

    def check(self, live, binary, version, outcome):
        # type: (t.Any, str, str, t.Any) -> None
        """Test a version's binary with the kinds of subscription in use, and add the results to an Outcome."""
        try:
            rows = live.query(u"SHOW SUBSCRIPTIONS")
        except QueryFailed as failure:
            outcome.not_checked("the subscriptions on " + version, failure.error)
            return
        if not rows or _is_disabled(live):
            return

        names = kinds_in_use(rows)

        def leave_out(kind, cause):
            # type: (t.Optional[Kind], str) -> None
            question = "that {0} delivers the subscriptions {1}".format(version, name_list(names[kind], 3))
            outcome.not_checked(question, cause)

        kinds = self._testable_kinds(names, leave_out)
        problems = self._problems(binary, self._params["config"], kinds)
        running_config = self._params["running_config"] or self._params["config"]
        running_problems = self._problems(self._params["program"], running_config, sorted(problems))

        broken = []
        for kind in sorted(problems):
            if kind in running_problems:
                leave_out(kind, "the test fails on the running version too: " + running_problems[kind])
            else:
                broken.append("{0} over {1}: {2}".format(name_list(names[kind], 3), kind.scheme, problems[kind]))
        if broken:
            message = "{0} does not deliver subscriptions that work now: {1}".format(version, "; ".join(broken))
            remedy = "create them with a destination of another protocol, or choose another version"
            outcome.differs(ID, message, remedy)

        tested_schemes = {kind.scheme for kind in kinds}
        failed_schemes = {kind.scheme for kind in problems}
        delivered = sorted(tested_schemes - failed_schemes)
        if delivered:
            outcome.holds("subscriptions over " + " and ".join(delivered))

    def _testable_kinds(self, names, leave_out):
        # type: (dict[t.Optional[Kind], list[str]], t.Callable[[t.Optional[Kind], str], None]) -> list[Kind]
        """Return the kinds in use that can have a sink, and leave out the others. Creates the key pair for HTTPS."""
        if None in names:
            leave_out(None, "a destination is neither HTTP, HTTPS nor UDP")
        kinds = sorted(kind for kind in names if kind is not None)
        https_kinds = [kind for kind in kinds if kind.scheme == "https"]
        if https_kinds:
            try:
                self._key_pair = make_key_pair(self._directory)
            except FleetError as error:
                for kind in https_kinds:
                    leave_out(kind, problem_of(error))
                    kinds.remove(kind)
        return kinds

    def _problems(self, binary, config, kinds):
        # type: (str, str, list[Kind]) -> dict[Kind, str]
        """Return what is wrong with each kind that a version does not deliver intact."""
        if not kinds:
            return {}
        home = os.path.join(self._directory, "subscriber")
        server = EmptyServer(binary, dict(self._params, config=config), home, self._memory)
        server.key_pair = self._key_pair
        sinks = {kind: Sink(kind.scheme, self._key_pair) for kind in kinds}
        points = _points()
        try:
            server.begin()
            self._on_start(server.process.pid)
            params = dict(self._params, url=server.await_start()["url"])
            refusals = _subscribe(Api(params), sinks)
            _deliver(params, points, [sinks[kind] for kind in kinds if kind not in refusals])
        except FleetError as error:
            return dict.fromkeys(kinds, problem_of(error))
        finally:
            server.stop()
            for sink in sinks.values():
                sink.close()

        problems = {}
        for kind in kinds:
            problem = refusals.get(kind) or delivery_problem(kind, sinks[kind], points)
            if problem:
                problems[kind] = problem
        return problems


def _points():
    # type: () -> list[bytes]
    """Return lines of every type and of several lengths, in the form in which the server passes them on."""
    now = int(time.time()) * BILLION
    fields = [u"value=1.5", u"count=2i,flag=true", u'text="\u00e9 {0}"'.format(u"x" * 300)]
    return [to_bytes(u"{0},host=a\\ b {1} {2}".format(NAME, text, now + number)) for number, text in enumerate(fields)]


def _subscribe(api, sinks):
    # type: (t.Any, dict[Kind, Sink]) -> dict[Kind, str]
    """Create a subscription for each sink, and return why the server refuses some."""
    api.query(u"CREATE DATABASE {0}".format(NAME))
    api.query(u"CREATE RETENTION POLICY {0} ON {0} DURATION INF REPLICATION 1".format(NAME))
    refusals = {}
    for number, (kind, sink) in enumerate(sinks.items()):
        login = "{0}:{0}@".format(NAME) if kind.has_login else ""
        path = "/" + NAME if kind.has_path else ""
        url = "{0}://{1}{2}{3}".format(kind.scheme, login, sink.address, path)
        try:
            api.query(u"CREATE SUBSCRIPTION sink{0} ON {1}.{1} DESTINATIONS ALL {2}".format(number, NAME, literal(url)))
        except QueryFailed as failure:
            refusals[kind] = "the destination is refused: " + failure.error
    return refusals


def _deliver(params, points, sinks):
    # type: (dict[str, t.Any], list[bytes], list[Sink]) -> None
    """Write the points until each sink has all of them, or has waited long enough."""
    deadlines = dict.fromkeys(sinks, monotonic() + WAIT_SECONDS)
    while deadlines:
        response = send(params, "POST", "/write", {"db": NAME, "rp": NAME}, b"\n".join(points))
        if response.status != 204:
            raise FleetError("a write got HTTP {0}".format(response.status))
        _receive(sinks, RESEND_SECONDS)
        for sink in list(deadlines):
            if sink.lines:
                deadlines[sink] = min(deadlines[sink], monotonic() + SETTLE_SECONDS)
            if sink.lines.issuperset(points) or monotonic() > deadlines[sink]:
                del deadlines[sink]


def _receive(sinks, seconds):
    # type: (list[Sink], float) -> None
    """Let some sinks take what arrives, for at least a time."""
    deadline = monotonic() + seconds
    while monotonic() < deadline:
        for sink in readable(sinks, seconds):
            sink.receive()


def delivery_problem(kind, sink, points):
    # type: (Kind, t.Any, list[bytes]) -> str
    """Return what is wrong with that which a sink has received, or ""."""
    if not sink.lines:
        return "no point arrives"
    garbled = sorted(sink.lines.difference(points))
    if garbled:
        example = garbled[0][:SHOWN_BYTES].decode("ascii", "replace")
        return "points arrive damaged, such as '{0}'".format(to_native(example))
    if len(sink.lines) < len(points):
        return "{0} of {1} points arrive".format(len(sink.lines), len(points))

    expected_path = "/{0}/write".format(NAME) if kind.has_path else "/write"
    for request in sink.requests:
        url = urlsplit(request.path)
        query = parse_qs(url.query)
        if query.get("db") != [NAME] or query.get("rp") != [NAME]:
            return "the request does not name the database and retention policy"
        if url.path != expected_path:
            return "the request goes to another path"
        if kind.has_login and request.authorization != basic_auth(NAME, NAME)["Authorization"]:
            return "the request lacks the login of the destination"
    return ""
