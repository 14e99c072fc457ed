# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The observation of a server that is reached only through its API."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.service import observe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server import settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule


class Client(object):
    url = "https://db.example:8086"

    def __init__(self, runs_queries=True):
        self.runs_queries = runs_queries

    def requires_authentication(self):
        return True

    def anonymous_status(self, path):
        return 204 if path == "ping" else 404

    def parse_error(self, text):
        return "found KEY" if text == "broken" else ""

    def query(self, text):
        if text == "SHOW USERS":
            return [{"user": "root", "admin": True}, {"user": "ann", "admin": False}]
        if text == "SHOW DIAGNOSTICS":
            return [{"_name": "config-cqs", "enabled": self.runs_queries}]
        return [{"_name": "httpd"}, {"_name": "udp"}]


def test_access_inputs_and_administrators():
    assert observe(Client(), []) == {
        "anonymous": {
            settings.QUERY: rule.REFUSED,
            settings.WRITE: rule.REFUSED,
            settings.PING: rule.ALLOWED,
            settings.PROFILE: rule.REFUSED,
        },
        "tls": {"the HTTP API": rule.ON},
        "administrators": {"root": rule.ADMINISTRATOR},
        "jobs": {"the [[udp]] input": rule.RUNS},
    }


@pytest.mark.parametrize(
    "text,runs_queries,expected",
    [
        ("valid", True, rule.RUNS),
        ("valid", False, "disabled: [continuous_queries] enabled is false"),
        ("broken", False, "does not parse: found KEY"),
    ],
)
def test_a_continuous_query_has_the_state_that_it_would_have_here(text, runs_queries, expected):
    databases = [{"name": "db", "continuous_queries": [{"name": "q", "query": text}]}]
    assert observe(Client(runs_queries), databases)["jobs"][settings.query_name("q", "db")] == expected
