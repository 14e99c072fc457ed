# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which unanswered requests are repeated, and for how long."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import Client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.stalled_logins import (
    REPEATABLE,
    PatientClient,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import Unreachable

TIMEOUT = 30


class SilentMember(object):
    """Lets every request to silent_url time out."""

    url = "http://db1:5984"

    def __init__(self, is_up=True, silent_url=url, has_timed_out=True):
        self.is_up = is_up
        self.silent_url = silent_url
        self.has_timed_out = has_timed_out
        self.requests = 0

    def responds(self):
        return self.is_up

    def time_out(self, *_arguments):
        self.requests += 1
        raise Unreachable(self.silent_url, "no response", "CouchDB", self.has_timed_out)

    shard_info = node_local = request = time_out


def failure(member, method, *arguments):
    client = PatientClient(member, lambda: member.requests * TIMEOUT, lambda _seconds: None)
    with pytest.raises(FleetError) as caught:
        getattr(client, method)(*arguments)
    return caught.value.problem


@pytest.mark.parametrize("call", [("shard_info",), ("node_local", "GET")])
def test_a_read_is_repeated_for_90_seconds(call):
    member = SilentMember()
    assert failure(member, *call).startswith("http://db1:5984 is up, but")
    assert member.requests == 3


def test_no_request_begins_after_a_pause_that_passes_the_limit():
    member = SilentMember()
    pauses = []
    client = PatientClient(member, lambda: member.requests * 44 + sum(pauses), pauses.append)
    with pytest.raises(FleetError):
        client.shard_info()
    assert member.requests == 2


def test_a_read_of_the_node_local_port_is_repeated_and_its_error_names_that_port():
    member = SilentMember(silent_url="http://db1:5986")
    assert failure(member, "shard_info") == "http://db1:5986 does not respond: no response"
    assert member.requests == 3


def test_the_spelling_of_the_host_does_not_make_it_the_node_local_port():
    member = SilentMember(silent_url="http://DB1:5984", has_timed_out=False)
    assert failure(member, "shard_info").startswith("http://db1:5984 is up, but")


@pytest.mark.parametrize(
    "member, call",
    [
        (SilentMember(is_up=False), ("shard_info",)),
        (SilentMember(silent_url="http://db1:5986", has_timed_out=False), ("shard_info",)),
        (SilentMember(), ("node_local", "PUT")),
        (SilentMember(), ("request", "GET")),
    ],
    ids=["frozen", "closed port", "write", "any cost"],
)
def test_other_requests_fail_at_once(member, call):
    assert failure(member, *call) == member.silent_url + " does not respond: no response"
    assert member.requests == 1


def test_the_client_has_every_repeatable_method():
    assert [name for name in REPEATABLE if not hasattr(Client, name)] == []
