# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which failed logins of a replication are outdated, and which passwords are sent to find that out."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import job_logins
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.listeners import Socket

HERE, OTHER_PORT, OTHER_ADDRESS = "127.0.0.1:5984", "127.0.0.1:5985", "127.0.0.2:5984"
BOB, WRONG, ADMIN = "bob:right@", "ann:wrong@", "admin:right@"


def url(login, server=HERE, database="app"):
    return "http://{0}{1}/{2}".format(login, server, database)


def refused_session(user, server=HERE):
    return '{{replication_auth_error,{{session_request_unauthorized,\n "http://{0}/_session","{1}"}}}}'.format(
        server, user
    )


def refused_request(database):
    return "unauthorized: unauthorized to access or create database http://{0}/{1}/".format(HERE, database)


@pytest.fixture
def sent(monkeypatch):
    """The users whose passwords the server received. It admits those with the password "right"."""
    users = []

    class Client(object):
        def __init__(self, params):
            self.params = params

        def request(self, _method, _path):
            users.append(self.params["username"])
            if self.params["password"] != "right":
                raise FleetError("401")

    monkeypatch.setattr(job_logins, "connect_locally", Client)
    return users


def logins(address="127.0.0.1"):
    return job_logins.JobLogins({}, [Socket("TCP", address, 5984)], ["admin"])


@pytest.mark.parametrize(
    ("error", "source", "target", "is_outdated", "users"),
    [
        (refused_session("bob"), url(BOB), url(ADMIN), True, ["bob"]),
        (refused_session("bob"), url(WRONG, OTHER_PORT), url(BOB), True, ["bob"]),
        (refused_session("bob", "localhost:5984"), url(BOB, "localhost:5984"), url(""), True, ["bob"]),
        (refused_request("app"), url(BOB), url(ADMIN, database="copy"), True, ["bob"]),
        (refused_session("ann"), url(BOB), url(WRONG), False, ["bob", "ann"]),
        (refused_session("admin"), url(BOB), url(ADMIN), False, []),
        (refused_request("copy"), url(BOB), url(ADMIN, database="copy"), False, []),
        (refused_request("app"), url(""), url(BOB, OTHER_PORT), False, []),
        (refused_session("bob", OTHER_PORT), url(BOB, OTHER_PORT), url(BOB), False, []),
        (refused_session("bob", OTHER_ADDRESS), url(BOB, OTHER_ADDRESS), url(BOB), False, []),
        ("unauthorized", url(BOB), url(BOB), False, []),
    ],
)
def test_only_this_servers_users_are_tried_and_only_once(sent, error, source, target, is_outdated, users):
    checker = logins()
    for _observation in range(2):
        assert checker.is_outdated(error, {"source": source, "target": target}) is is_outdated
    assert sent == users


@pytest.mark.parametrize(
    "source",
    [
        {"url": url(WRONG), "auth": {"basic": {"username": "bob", "password": "right"}}},
        {"url": url(BOB), "headers": {"Authorization": "Basic YW5uOndyb25n"}},
        {"url": url(""), "headers": {"authorization": "Basic Ym9iOnJpZ2h0"}},
    ],
)
def test_the_login_is_the_one_that_the_replicator_prefers(sent, source):
    assert logins("0.0.0.0").is_outdated(refused_session("bob"), {"source": source, "target": "copy"})
    assert sent == ["bob"]


@pytest.mark.parametrize(("own_address", "users"), [("192.0.2.7", ["bob"]), ("192.0.2.1", [])])
def test_a_wildcard_listener_serves_only_the_hosts_own_addresses(sent, monkeypatch, own_address, users):
    class Route(object):
        def connect(self, _address):
            pass

        def getsockname(self):
            return own_address, 40000

        def close(self):
            pass

    monkeypatch.setattr(job_logins.socket, "socket", lambda _family, _kind: Route())
    server = "192.0.2.7:5984"
    assert logins("0.0.0.0").is_outdated(refused_session("bob", server), {"source": url(BOB, server)}) is bool(users)
    assert sent == users
