# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._haproxy import server, statistics

requests = pytest.importorskip("requests")

COLUMNS = ("pxname", "svname", "scur", "stot", "status", "weight", "act", "bck", "downtime", "lastchg", "type")
PARAMS = {
    "url": "http://lb:8404/stats",
    "socket": None,
    "username": None,
    "password": None,
    "validate_certs": True,
    "ca_path": None,
    "timeout": 7,
    "backend": "influxdb",
    "server": ["data1"],
    "force": False,
    "wait": 0,
}


class HAProxy(requests.Session):
    """Simulates HAProxy's statistics page and socket, following its sources (src/stats-html.c, src/server.c)."""

    def __init__(self, admin=True, checks="UP", **states):
        super(HAProxy, self).__init__()
        self.trust_env = False
        self.admin = admin
        self.checks = checks
        self.states = dict({"data1": "ready", "data2": "ready"}, **states)
        self.sessions = [0]
        self.tracks = False
        self.asked = []

    def send(self, request, **_settings):
        response = requests.Response()
        response.status_code = 200
        response._content = b"<html>Statistics" + (b"<select name=action>" if self.admin else b"")
        if request.url.endswith(";csv"):
            response._content = self.csv().encode("ascii")
        if request.method == "POST":
            self.asked.append(request.body)
            fields = dict(pair.split("=") for pair in request.body.split("&"))
            response.status_code = 303
            response.headers["Location"] = "/stats;st=" + self.act(fields["s"], fields["action"])
        return response

    def act(self, name, state):
        if not self.admin:
            return "DENY"
        if name not in self.states:
            return "ERRP"
        self.states[name] = self.states[name] if self.tracks else state
        return "DONE"

    def csv(self):
        sessions = self.sessions.pop(0) if len(self.sessions) > 1 else self.sessions[0]
        shown = {"maint": "MAINT", "drain": "DRAIN" if self.checks == "UP" else "DOWN", "ready": self.checks}
        rows = [
            ("influxdb", name, sessions, 9, shown[state], 1, 1, 0, 0, 0, 2)
            for name, state in sorted(self.states.items())
        ]
        rows.append(("influxdb", "BACKEND", 0, 9, "UP", 1, 1, 0, 0, 0, 1))
        return "# " + "".join(",".join(str(cell) for cell in row) + ",\n" for row in [COLUMNS] + rows)

    def command(self, line):
        """Return the socket's response."""
        if line == "show stat":
            return self.csv()
        if line == "show servers state influxdb":
            header = "1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight\n"
            flags = {"ready": 0, "maint": 1, "drain": 8}
            rows = [
                "3 influxdb 1 {0} 10.0.0.1 0 {1} 1\n".format(name, flags[self.states[name]]) for name in self.states
            ]
            return header + "".join(rows)
        self.asked.append(line)
        if not self.admin:
            return "Permission denied\n"
        name, state = line.partition("/")[2].split(" state ")
        if state not in server.STATES:
            return "'set server <srv> state' expects 'ready', 'drain' and 'maint'.\n"
        self.act(name, state)
        return "\n"


@pytest.fixture
def ensure(monkeypatch):
    """Request a server state from a balancer. The clock advances only during waits."""

    def ask(balancer, state, check_mode=False, **changes):
        times = [0.0]
        monkeypatch.setattr(statistics.http_session, "new_session", lambda: balancer)
        return server.ensure(
            dict(PARAMS, state=state, **changes),
            check_mode,
            lambda: times[0],
            lambda pause: times.__setitem__(0, times[0] + pause),
        )

    return ask


def test_server_is_drained_and_reenabled(ensure):
    balancer = HAProxy()
    found = ensure(balancer, "drain")
    assert (found["changed"], found["former"], found["server"]["status"], found["others_up"]) == (
        True,
        "ready",
        "DRAIN",
        ["data2"],
    )
    assert sorted(balancer.asked[0].split("&")) == ["action=drain", "b=influxdb", "s=data1"]
    assert not ensure(balancer, "drain")["changed"]
    found = ensure(balancer, "ready", url="http://lb:8404/stats;csv")
    assert (found["changed"], found["former"], found["server"]["up"]) == (True, "drain", True)
    assert len(balancer.asked) == 2 and balancer.states == {"data1": "ready", "data2": "ready"}


def test_others_that_are_not_up_are_not_named(ensure):
    assert ensure(HAProxy(data2="maint"), "maint", force=True)["others_up"] == []


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("state", ["drain", "maint"])
def test_the_last_server_is_refused(ensure, state, check_mode):
    balancer = HAProxy(data2="drain")
    with pytest.raises(FleetError, match=r"data1 is the last server.*set force") as caught:
        ensure(balancer, state, check_mode)
    assert (caught.value.facts["reason"], balancer.asked) == ("outage", [])


def test_the_only_server_and_one_that_is_out_need_no_force(ensure):
    balancer = HAProxy()
    del balancer.states["data2"]
    assert ensure(balancer, "drain")["changed"]
    assert ensure(HAProxy(data1="drain", data2="drain"), "maint")["changed"]


def test_the_socket_shows_the_state_of_a_down_server(ensure, monkeypatch):
    balancer = HAProxy(checks="DOWN")
    for module in (server, statistics):
        monkeypatch.setattr(module, "query_socket", lambda _params, command: balancer.command(command))
    states = ["ready", "drain", "drain", "ready"]
    changes = [ensure(balancer, state, url=None, socket="/admin.sock")["changed"] for state in states]
    assert changes == [False, True, False, True]


def test_drain_state_of_a_down_server_is_not_visible(ensure):
    balancer = HAProxy(checks="DOWN", data1="drain")
    found = ensure(balancer, "ready")
    assert (found["changed"], found["former"], balancer.states["data1"]) == (True, None, "ready")


def test_check_mode_changes_nothing_and_refuses_what_would_be_refused(ensure):
    balancer = HAProxy()
    found = ensure(balancer, "drain", check_mode=True)
    assert (found["changed"], found["server"]["status"], balancer.asked) == (True, "UP", [])
    with pytest.raises(FleetError, match=r"does not allow changes\..* 'stats admin'") as caught:
        ensure(HAProxy(admin=False), "drain", check_mode=True)
    assert caught.value.facts["reason"] == "denied"
    assert not ensure(HAProxy(admin=False, data1="drain"), "drain", check_mode=True)["changed"]


def test_read_only_statistics_page_is_reported(ensure):
    with pytest.raises(FleetError, match="does not allow changes") as caught:
        ensure(HAProxy(admin=False), "drain")
    assert caught.value.facts["reason"] == "denied"


def test_action_rejected_by_haproxy_is_reported(ensure, monkeypatch):
    balancer = HAProxy()
    monkeypatch.setattr(balancer, "act", lambda _name, _state: "ERRP")
    with pytest.raises(FleetError, match="did not set the state: ERRP") as caught:
        ensure(balancer, "drain")
    assert caught.value.facts["reason"] == "refused"


@pytest.mark.parametrize("state", ["drain", "maint"])
def test_a_state_that_is_not_seen_afterwards_is_a_failure(ensure, state):
    balancer = HAProxy()
    balancer.tracks = True
    with pytest.raises(FleetError, match="HAProxy shows data1 UP. Expected: " + state) as caught:
        ensure(balancer, state)
    assert caught.value.facts["reason"] == "state"


@pytest.mark.parametrize(("changes", "reason"), [({"backend": "influx"}, "backend"), ({"server": ["data3"]}, "match")])
def test_an_unknown_backend_or_server_is_reported(ensure, changes, reason):
    with pytest.raises(FleetError) as caught:
        ensure(HAProxy(), "drain", **changes)
    assert caught.value.facts["reason"] == reason


def test_a_server_may_have_one_of_several_names(ensure):
    assert ensure(HAProxy(), "drain", server=["10.0.0.2", "data2"])["server"]["name"] == "data2"


def test_a_drained_server_is_waited_for_until_it_has_no_session(ensure):
    balancer = HAProxy()
    balancer.sessions = [3, 2, 1, 0, 7]
    assert ensure(balancer, "drain", wait=9)["server"]["sessions"] == 0
    balancer.sessions = [3]
    assert ensure(balancer, "drain", wait=9)["server"]["sessions"] == 3


def test_a_server_that_is_ready_has_to_come_up(ensure):
    balancer = HAProxy(checks="DOWN")
    assert not ensure(balancer, "ready")["server"]["up"]
    with pytest.raises(FleetError, match=r"shows data1 DOWN\. Expected: UP after 5 seconds") as caught:
        ensure(balancer, "ready", wait=5)
    assert caught.value.facts["reason"] == "down"


@pytest.mark.parametrize(("admin", "reason"), [(True, None), (False, "denied")])
def test_state_changes_through_the_socket(ensure, monkeypatch, admin, reason):
    balancer = HAProxy(admin=admin)
    for module in (server, statistics):
        monkeypatch.setattr(module, "query_socket", lambda _params, command: balancer.command(command))
    socket = {"url": None, "socket": "/run/haproxy/admin.sock"}
    if reason:
        for check_mode in (True, False):
            with pytest.raises(FleetError, match="level admin") as caught:
                ensure(balancer, "drain", check_mode, **socket)
            assert caught.value.facts["reason"] == reason
        return
    assert ensure(balancer, "drain", True, **socket)["changed"] and balancer.states["data1"] == "ready"
    assert ensure(balancer, "drain", **socket)["server"]["status"] == "DRAIN"
    assert balancer.asked == ["set server influxdb/data1 state ", "set server influxdb/data1 state drain"]


def test_a_drain_that_a_reload_undoes_is_set_again(ensure):
    class Reloading(HAProxy):
        def csv(self):
            if self.sessions == [1, 0]:
                self.states["data1"] = "ready"
            return super(Reloading, self).csv()

    balancer = Reloading()
    balancer.sessions = [3, 2, 1, 0]
    assert ensure(balancer, "drain", wait=10)["server"]["status"] == "DRAIN"
    assert len(balancer.asked) == 2
